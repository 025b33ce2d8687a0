// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.generated.ShareGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMetadataValue;

/** The records of share groups in {@code __consumer_offsets}, as Kafka's coordinator writes them. */
final class ShareRecords {

    private static final int VERSION = 0;

    private ShareRecords() {}

    static CoordinatorRecord epoch(String groupId, int epoch, long metadataHash) {
        return CoordinatorRecord.of(
                new ShareGroupMetadataKey().setGroupId(groupId),
                new ShareGroupMetadataValue().setEpoch(epoch).setMetadataHash(metadataHash),
                VERSION);
    }

    static CoordinatorRecord member(String groupId, ShareMember member) {
        return CoordinatorRecord.of(
                new ShareGroupMemberMetadataKey().setGroupId(groupId).setMemberId(member.memberId()),
                new ShareGroupMemberMetadataValue()
                        .setRackId(member.rackId())
                        .setClientId(member.clientId())
                        .setClientHost(member.clientHost())
                        .setSubscribedTopicNames(List.copyOf(member.topicNames())),
                VERSION);
    }

    static ShareMember read(String memberId, ShareGroupMemberMetadataValue value) {
        return new ShareMember(
                memberId,
                value.rackId(),
                value.clientId(),
                value.clientHost(),
                new TreeSet<>(value.subscribedTopicNames()),
                0,
                0,
                new TreeSet<>());
    }

    static CoordinatorRecord targetEpoch(String groupId, int epoch, long nowMs) {
        return CoordinatorRecord.of(
                new ShareGroupTargetAssignmentMetadataKey().setGroupId(groupId),
                new ShareGroupTargetAssignmentMetadataValue()
                        .setAssignmentEpoch(epoch)
                        .setAssignmentTimestamp(nowMs),
                VERSION);
    }

    static CoordinatorRecord target(String groupId, String memberId, Collection<PartitionId> partitions) {
        ShareGroupTargetAssignmentMemberValue value = new ShareGroupTargetAssignmentMemberValue();
        PartitionId.byTopic(partitions).forEach((topicId, numbers) -> value.topicPartitions()
                .add(new ShareGroupTargetAssignmentMemberValue.TopicPartition()
                        .setTopicId(topicId)
                        .setPartitions(numbers)));
        return CoordinatorRecord.of(
                new ShareGroupTargetAssignmentMemberKey().setGroupId(groupId).setMemberId(memberId), value, VERSION);
    }

    static NavigableSet<PartitionId> read(ShareGroupTargetAssignmentMemberValue value) {
        return partitions(
                value.topicPartitions(),
                ShareGroupTargetAssignmentMemberValue.TopicPartition::topicId,
                ShareGroupTargetAssignmentMemberValue.TopicPartition::partitions);
    }

    static CoordinatorRecord currentAssignment(
            String groupId, String memberId, int epoch, int formerEpoch, Collection<PartitionId> partitions) {
        ShareGroupCurrentMemberAssignmentValue value = new ShareGroupCurrentMemberAssignmentValue()
                .setMemberEpoch(epoch)
                .setPreviousMemberEpoch(formerEpoch);
        PartitionId.byTopic(partitions).forEach((topicId, numbers) -> value.assignedPartitions()
                .add(new ShareGroupCurrentMemberAssignmentValue.TopicPartitions()
                        .setTopicId(topicId)
                        .setPartitions(numbers)));
        return CoordinatorRecord.of(
                new ShareGroupCurrentMemberAssignmentKey().setGroupId(groupId).setMemberId(memberId), value, VERSION);
    }

    static NavigableSet<PartitionId> read(ShareGroupCurrentMemberAssignmentValue value) {
        return partitions(
                value.assignedPartitions(),
                ShareGroupCurrentMemberAssignmentValue.TopicPartitions::topicId,
                ShareGroupCurrentMemberAssignmentValue.TopicPartitions::partitions);
    }

    /**
     * @param names looks up a topic's name; deleted topics are omitted
     */
    static CoordinatorRecord topics(String groupId, SharedTopics topics, Function<Uuid, String> names) {
        return CoordinatorRecord.of(
                new ShareGroupStatePartitionMetadataKey().setGroupId(groupId),
                new ShareGroupStatePartitionMetadataValue()
                        .setInitializingTopics(infos(topics.preparing(), names))
                        .setInitializedTopics(infos(topics.prepared(), names))
                        .setDeletingTopics(List.of()),
                VERSION);
    }

    private static List<TopicPartitionsInfo> infos(Collection<PartitionId> partitions, Function<Uuid, String> names) {
        List<TopicPartitionsInfo> infos = new ArrayList<>();
        PartitionId.byTopic(partitions).forEach((topicId, numbers) -> {
            String name = names.apply(topicId);
            if (!name.isEmpty()) {
                infos.add(new TopicPartitionsInfo()
                        .setTopicId(topicId)
                        .setTopicName(name)
                        .setPartitions(numbers));
            }
        });
        return infos;
    }

    static SharedTopics read(ShareGroupStatePartitionMetadataValue value) {
        return new SharedTopics(
                partitions(value.initializingTopics(), TopicPartitionsInfo::topicId, TopicPartitionsInfo::partitions),
                partitions(value.initializedTopics(), TopicPartitionsInfo::topicId, TopicPartitionsInfo::partitions));
    }

    static List<CoordinatorRecord> memberGone(String groupId, String memberId) {
        return List.of(
                CoordinatorRecord.tombstone(new ShareGroupCurrentMemberAssignmentKey()
                        .setGroupId(groupId)
                        .setMemberId(memberId)),
                CoordinatorRecord.tombstone(new ShareGroupTargetAssignmentMemberKey()
                        .setGroupId(groupId)
                        .setMemberId(memberId)),
                CoordinatorRecord.tombstone(
                        new ShareGroupMemberMetadataKey().setGroupId(groupId).setMemberId(memberId)));
    }

    static List<CoordinatorRecord> groupGone(String groupId) {
        return List.of(
                CoordinatorRecord.tombstone(new ShareGroupStatePartitionMetadataKey().setGroupId(groupId)),
                CoordinatorRecord.tombstone(new ShareGroupTargetAssignmentMetadataKey().setGroupId(groupId)),
                CoordinatorRecord.tombstone(new ShareGroupMetadataKey().setGroupId(groupId)));
    }

    private static <T> NavigableSet<PartitionId> partitions(
            List<T> topics, Function<T, Uuid> topicId, Function<T, List<Integer>> numbers) {
        NavigableSet<PartitionId> partitions = new TreeSet<>();
        topics.forEach(topic ->
                numbers.apply(topic).forEach(number -> partitions.add(new PartitionId(topicId.apply(topic), number))));
        return Collections.unmodifiableNavigableSet(partitions);
    }
}
