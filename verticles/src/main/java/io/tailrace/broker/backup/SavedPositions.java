// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.group.GroupRecordTypes;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.jspecify.annotations.Nullable;

/** The offsets that groups had committed for one topic at a point, from that point's copy of {@code __consumer_offsets}. */
final class SavedPositions {

    private record Commit(OffsetCommitKey key, @Nullable OffsetCommitValue value) {}

    private final TopicImage topic;
    private final CoordinatorRecordCodec codec = GroupRecordTypes.codec();
    private final Map<Long, List<Commit>> inTransaction = new HashMap<>();
    private final Map<String, Map<Integer, OffsetCommitValue>> groups = new TreeMap<>();

    private SavedPositions(TopicImage topic) {
        this.topic = topic;
    }

    /** By group and partition. */
    static Map<String, Map<Integer, OffsetCommitValue>> read(RestorePoint point, TopicImage topic) throws IOException {
        SavedPositions positions = new SavedPositions(topic);
        for (Map.Entry<PartitionKey, PartitionCopy> it :
                point.catalog().copies().entrySet()) {
            if (it.getKey().topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)) {
                RestoredBatches.read(point.folder(), it.getValue(), batches -> MemoryRecords.readableRecords(batches)
                        .batches()
                        .forEach(positions::replay));
            }
        }
        positions.groups.values().removeIf(Map::isEmpty);
        return positions.groups;
    }

    private void replay(RecordBatch batch) {
        for (Record record : batch) {
            if (batch.isControlBatch()) {
                List<Commit> staged = inTransaction.remove(batch.producerId());
                if (staged != null && ControlRecordType.parse(record.key()) == ControlRecordType.COMMIT) {
                    staged.forEach(this::apply);
                }
            } else if (record.hasKey()) {
                codec.decode(record.key(), record.hasValue() ? record.value() : null)
                        .ifPresent(read -> replay(batch, read));
            }
        }
    }

    private void replay(RecordBatch batch, CoordinatorRecord record) {
        if (record.key() instanceof OffsetCommitKey key && key.topic().equals(topic.name())) {
            Commit commit = new Commit(key, (OffsetCommitValue) record.value());
            if (batch.isTransactional()) {
                inTransaction
                        .computeIfAbsent(batch.producerId(), first -> new ArrayList<>())
                        .add(commit);
            } else {
                apply(commit);
            }
        }
    }

    private void apply(Commit commit) {
        Map<Integer, OffsetCommitValue> offsets =
                groups.computeIfAbsent(commit.key().group(), first -> new TreeMap<>());
        if (commit.value() == null) {
            offsets.remove(commit.key().partition());
        } else if (commit.key().partition() < topic.partitions().size()) {
            offsets.put(commit.key().partition(), commit.value());
        }
    }
}
