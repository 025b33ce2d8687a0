// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import static java.util.Objects.requireNonNull;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.coordinator.EncodedRecord;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.share.ShareStateRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotValue;

/**
 * Reads the state that share groups had at a restore point, from its {@code __share_group_state}. It reads only
 * snapshot records, because nodes write no other kind.
 */
public final class SavedShareOffsets {

    private final RestorePoint point;
    private final Predicate<ShareSnapshotKey> wanted;
    private final CoordinatorRecordCodec codec = ShareStateRecords.codec();
    private final Map<ShareSnapshotKey, CoordinatorRecord> snapshots = new LinkedHashMap<>();

    private SavedShareOffsets(RestorePoint point, Predicate<ShareSnapshotKey> wanted) {
        this.point = point;
        this.wanted = wanted;
    }

    /** Returns the start offsets in one topic, by group and partition. */
    public static Map<String, Map<Integer, Long>> read(
            RestorePoint point, TopicImage topic, Function<PartitionKey, MissingRange.Handler> missing)
            throws IOException {
        SavedShareOffsets saved =
                new SavedShareOffsets(point, key -> key.topicId().equals(topic.id()));
        for (Map.Entry<PartitionKey, PartitionCopy> it :
                point.catalog().copies().entrySet()) {
            if (it.getKey().topic().equals(Topic.SHARE_GROUP_STATE_TOPIC_NAME)) {
                saved.replay(it.getValue(), missing.apply(it.getKey()));
            }
        }
        Map<String, Map<Integer, Long>> groups = new TreeMap<>();
        saved.snapshots.forEach((key, snapshot) -> {
            saved.moveBack(key, value(snapshot));
            if (value(snapshot).startOffset() >= 0) {
                groups.computeIfAbsent(key.groupId(), first -> new TreeMap<>())
                        .put(key.partition(), value(snapshot).startOffset());
            }
        });
        return groups;
    }

    /**
     * Returns the snapshots to append to one partition of {@code __share_group_state}. They move groups back whose
     * state lies beyond the end of a lagging partition's backup.
     */
    public static List<SimpleRecord> corrections(RestorePoint point, PartitionCopy copy) throws IOException {
        if (point.catalog().lagging().isEmpty()) {
            return List.of();
        }
        SavedShareOffsets saved = new SavedShareOffsets(point, any -> true);
        saved.replay(copy, MissingRange.Handler.IGNORE); // damage is reported when this partition itself is restored
        List<SimpleRecord> records = new ArrayList<>();
        saved.snapshots.forEach((key, snapshot) -> {
            if (saved.moveBack(key, value(snapshot))) {
                EncodedRecord encoded = saved.codec.encode(snapshot);
                records.add(new SimpleRecord(point.name().timeMs(), encoded.key(), encoded.value()));
            }
        });
        return records;
    }

    /**
     * Resets a share group's state if it refers to offsets beyond the end of a lagging partition's backup, and returns
     * true if so. The group then receives all records from its start offset again.
     */
    private boolean moveBack(ShareSnapshotKey key, ShareSnapshotValue value) {
        Catalog catalog = point.catalog();
        long end = catalog.image()
                .topic(key.topicId())
                .map(topic -> catalog.maxPosition(PartitionKey.of(topic, key.partition())))
                .orElse(Long.MAX_VALUE);
        boolean isBeyond =
                value.startOffset() > end || value.stateBatches().stream().anyMatch(it -> it.lastOffset() >= end);
        if (isBeyond) {
            value.setStartOffset(Math.min(value.startOffset(), end))
                    .setStateBatches(List.of())
                    .setDeliveryCompleteCount(0)
                    .setSnapshotEpoch(value.snapshotEpoch() + 1);
        }
        return isBeyond;
    }

    private static ShareSnapshotValue value(CoordinatorRecord snapshot) {
        return (ShareSnapshotValue) requireNonNull(snapshot.value());
    }

    private void replay(PartitionCopy copy, MissingRange.Handler missing) throws IOException {
        RestoredBatches.read(point.folder(), copy, List.of(), missing, batches -> MemoryRecords.readableRecords(batches)
                .records()
                .forEach(this::replay));
    }

    private void replay(Record record) {
        if (record.hasKey()) {
            codec.decode(record.key(), record.hasValue() ? record.value() : null)
                    .ifPresent(read -> {
                        if (read.key() instanceof ShareSnapshotKey key && wanted.test(key)) {
                            snapshots.compute(key, (same, before) -> read.value() == null ? null : read);
                        }
                    });
        }
    }
}
