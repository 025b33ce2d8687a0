// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import static java.util.Objects.requireNonNull;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.coordinator.EncodedRecord;
import io.tailrace.cluster.group.GroupRecordTypes;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/**
 * Reads the offsets that groups had committed at a restore point, from its {@code __consumer_offsets}. If a partition's
 * backup lags, an offset beyond its end is moved back to that end.
 */
public final class SavedPositions {

    private final RestorePoint point;
    private final Predicate<OffsetCommitKey> wanted;
    private final CoordinatorRecordCodec codec = GroupRecordTypes.codec();
    private final Map<Long, List<CoordinatorRecord>> inTransaction = new HashMap<>();
    private final Map<OffsetCommitKey, CoordinatorRecord> commits = new LinkedHashMap<>();

    private SavedPositions(RestorePoint point, Predicate<OffsetCommitKey> wanted) {
        this.point = point;
        this.wanted = wanted;
    }

    /** Returns the committed offsets in one topic, by group and partition. */
    public static Map<String, Map<Integer, OffsetCommitValue>> read(
            RestorePoint point, TopicImage topic, Function<PartitionKey, MissingRange.Handler> missing)
            throws IOException {
        SavedPositions positions = new SavedPositions(
                point,
                key -> key.topic().equals(topic.name())
                        && key.partition() < topic.partitions().size());
        for (Map.Entry<PartitionKey, PartitionCopy> it :
                point.catalog().copies().entrySet()) {
            if (it.getKey().topic().equals(Topic.GROUP_METADATA_TOPIC_NAME)) {
                positions.replay(it.getValue(), missing.apply(it.getKey()));
            }
        }
        Map<String, Map<Integer, OffsetCommitValue>> groups = new TreeMap<>();
        positions.commits.forEach((key, commit) -> {
            positions.moveBack(key, commit);
            groups.computeIfAbsent(key.group(), first -> new TreeMap<>()).put(key.partition(), value(commit));
        });
        return groups;
    }

    /**
     * Returns the offset commits to append to one partition of {@code __consumer_offsets}. They move groups back whose
     * offsets lie beyond the end of a lagging partition's backup.
     */
    public static List<SimpleRecord> corrections(RestorePoint point, PartitionCopy copy) throws IOException {
        if (point.catalog().lagging().isEmpty()) {
            return List.of();
        }
        SavedPositions positions = new SavedPositions(point, any -> true);
        // Damage is reported when this partition itself is restored.
        positions.replay(copy, MissingRange.Handler.IGNORE);
        List<SimpleRecord> records = new ArrayList<>();
        positions.commits.forEach((key, commit) -> {
            if (positions.moveBack(key, commit)) {
                EncodedRecord encoded = positions.codec.encode(commit);
                records.add(new SimpleRecord(point.name().timeMs(), encoded.key(), encoded.value()));
            }
        });
        return records;
    }

    /**
     * Moves a committed offset back to the end of a lagging partition's backup, if it lies beyond that. Returns true if
     * it has changed the commit.
     */
    private boolean moveBack(OffsetCommitKey key, CoordinatorRecord commit) {
        Catalog catalog = point.catalog();
        long end = catalog.image()
                .topic(key.topic())
                .map(topic -> catalog.maxPosition(PartitionKey.of(topic, key.partition())))
                .orElse(Long.MAX_VALUE);
        boolean isBeyond = value(commit).offset() > end;
        if (isBeyond) {
            value(commit).setOffset(end).setLeaderEpoch(RecordBatch.NO_PARTITION_LEADER_EPOCH);
        }
        return isBeyond;
    }

    private static OffsetCommitValue value(CoordinatorRecord commit) {
        return (OffsetCommitValue) requireNonNull(commit.value());
    }

    private void replay(PartitionCopy copy, MissingRange.Handler missing) throws IOException {
        RestoredBatches.read(point.folder(), copy, List.of(), missing, batches -> MemoryRecords.readableRecords(batches)
                .batches()
                .forEach(this::replay));
    }

    private void replay(RecordBatch batch) {
        for (Record record : batch) {
            if (batch.isControlBatch()) {
                List<CoordinatorRecord> staged = inTransaction.remove(batch.producerId());
                if (staged != null && ControlRecordType.parse(record.key()) == ControlRecordType.COMMIT) {
                    staged.forEach(this::apply);
                }
            } else if (record.hasKey()) {
                codec.decode(record.key(), record.hasValue() ? record.value() : null)
                        .filter(read -> read.key() instanceof OffsetCommitKey key && wanted.test(key))
                        .ifPresent(commit -> replay(batch, commit));
            }
        }
    }

    private void replay(RecordBatch batch, CoordinatorRecord commit) {
        if (batch.isTransactional()) {
            inTransaction
                    .computeIfAbsent(batch.producerId(), first -> new ArrayList<>())
                    .add(commit);
        } else {
            apply(commit);
        }
    }

    private void apply(CoordinatorRecord commit) {
        commits.compute((OffsetCommitKey) commit.key(), (key, before) -> commit.value() == null ? null : commit);
    }
}
