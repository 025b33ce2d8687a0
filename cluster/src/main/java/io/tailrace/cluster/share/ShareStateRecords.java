// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.share.SavedShare.StateBatch;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.share.generated.CoordinatorRecordType;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotValue;
import org.apache.kafka.coordinator.share.generated.ShareUpdateKey;
import org.apache.kafka.coordinator.share.generated.ShareUpdateValue;

/**
 * The records of {@code __share_group_state}, in Kafka's format.
 *
 * <p>Kafka writes occasional snapshot records with update records in between, and deletes the log before the snapshots
 * that it still needs. Here each record is a snapshot, so that the topic can be compacted like those of the other
 * coordinators. Kafka's update records can still be read.
 */
public final class ShareStateRecords implements CoordinatorRecordCodec.Types {

    private static final int VERSION = 0;

    private ShareStateRecords() {}

    /** Reads and writes the records of {@code __share_group_state}. */
    public static CoordinatorRecordCodec codec() {
        return new CoordinatorRecordCodec(new ShareStateRecords());
    }

    @Override
    public Optional<ApiMessage> newKey(short type) {
        if (type == CoordinatorRecordType.SHARE_SNAPSHOT.id()) {
            return Optional.of(new ShareSnapshotKey());
        }
        return type == CoordinatorRecordType.SHARE_UPDATE.id() ? Optional.of(new ShareUpdateKey()) : Optional.empty();
    }

    @Override
    public ApiMessage newValue(short type) {
        return type == CoordinatorRecordType.SHARE_SNAPSHOT.id() ? new ShareSnapshotValue() : new ShareUpdateValue();
    }

    static CoordinatorRecord written(ShareKey key, StoredShare stored, long nowMs) {
        ShareSnapshotValue value = new ShareSnapshotValue()
                .setSnapshotEpoch(stored.snapshotEpoch())
                .setStateEpoch(stored.stateEpoch())
                .setLeaderEpoch(stored.leaderEpoch())
                .setStartOffset(stored.saved().startOffset())
                .setDeliveryCompleteCount(stored.saved().doneCount())
                .setCreateTimestamp(stored.createdMs())
                .setWriteTimestamp(nowMs);
        for (StateBatch batch : stored.saved().batches()) {
            value.stateBatches()
                    .add(batch.tag(new ShareSnapshotValue.StateBatch())
                            .setFirstOffset(batch.first())
                            .setLastOffset(batch.last())
                            .setDeliveryState(batch.state().code())
                            .setDeliveryCount((short) batch.deliveries()));
        }
        return CoordinatorRecord.of(keyOf(key), value, VERSION);
    }

    static CoordinatorRecord gone(ShareKey key) {
        return CoordinatorRecord.tombstone(keyOf(key));
    }

    private static ShareSnapshotKey keyOf(ShareKey key) {
        return new ShareSnapshotKey()
                .setGroupId(key.groupId())
                .setTopicId(key.topicId())
                .setPartition(key.partition());
    }

    static StoredShare read(ShareSnapshotValue value) {
        return new StoredShare(
                value.snapshotEpoch(),
                value.stateEpoch(),
                value.leaderEpoch(),
                value.createTimestamp(),
                new SavedShare(
                        value.startOffset(),
                        Math.max(0, value.deliveryCompleteCount()),
                        value.stateBatches().stream()
                                .map(it -> StateBatch.of(
                                        it.firstOffset(), it.lastOffset(), it.deliveryState(), it.deliveryCount(), it))
                                .toList()));
    }

    static SavedShare read(ShareUpdateValue value) {
        return new SavedShare(
                value.startOffset(),
                0,
                value.stateBatches().stream()
                        .map(it -> StateBatch.of(
                                it.firstOffset(), it.lastOffset(), it.deliveryState(), it.deliveryCount(), it))
                        .toList());
    }
}
