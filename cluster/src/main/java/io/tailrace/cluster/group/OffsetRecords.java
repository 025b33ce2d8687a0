// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/** Converts committed offsets to and from log records. */
final class OffsetRecords {

    /**
     * The only version of the offset record's value that has an expiry time. As in Kafka, it is used only for commits
     * that specify their own retention time.
     */
    private static final int VERSION_WITH_EXPIRY = 1;

    /** The value version with leader epoch and topic id. */
    private static final int VERSION = 4;

    private OffsetRecords() {}

    static CoordinatorRecord committed(String groupId, TopicPartition partition, CommittedOffset offset) {
        OffsetCommitValue value = new OffsetCommitValue()
                .setOffset(offset.offset())
                .setLeaderEpoch(offset.leaderEpoch())
                .setMetadata(offset.metadata())
                .setCommitTimestamp(offset.commitMs())
                .setExpireTimestamp(offset.expireMs())
                .setTopicId(offset.topicId());
        return CoordinatorRecord.of(
                key(groupId, partition), value, offset.expireMs() < 0 ? VERSION : VERSION_WITH_EXPIRY);
    }

    static CoordinatorRecord deleted(String groupId, TopicPartition partition) {
        return CoordinatorRecord.tombstone(key(groupId, partition));
    }

    /**
     * Converts a record's value to an offset. Fields that the record's version cannot store are dropped, so that the
     * state in memory equals the state after a replay.
     *
     * @param topicId the value's topic id, as an instance that is shared between offsets to save heap
     */
    static CommittedOffset read(OffsetCommitValue value, short version, Uuid topicId) {
        return new CommittedOffset(
                value.offset(),
                version >= 3 ? value.leaderEpoch() : -1,
                value.metadata().isEmpty() ? "" : value.metadata(),
                value.commitTimestamp(),
                version == VERSION_WITH_EXPIRY ? value.expireTimestamp() : -1,
                version >= VERSION ? topicId : Uuid.ZERO_UUID);
    }

    private static OffsetCommitKey key(String groupId, TopicPartition partition) {
        return new OffsetCommitKey()
                .setGroup(groupId)
                .setTopic(partition.topic())
                .setPartition(partition.partition());
    }
}
