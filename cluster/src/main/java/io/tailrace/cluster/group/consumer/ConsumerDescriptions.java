// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;

/** Describes consumer groups for ConsumerGroupDescribe. Assignments leave out deleted topics. */
record ConsumerDescriptions(TopicCounts topics) {

    private static final byte CLASSIC_MEMBER = 0;
    private static final byte CONSUMER_MEMBER = 1;

    DescribedGroup describe(ConsumerGroup group) {
        return new DescribedGroup()
                .setGroupId(group.groupId())
                .setGroupState(group.stateName())
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName(group.assignor().name())
                .setMembers(group.members().stream()
                        .map(member -> describe(member, group.target(member.memberId())))
                        .toList());
    }

    private Member describe(ConsumerMember member, Set<PartitionId> target) {
        Subscription subscription = member.subscription();
        return new Member()
                .setMemberId(member.memberId())
                .setInstanceId(subscription.instanceId())
                .setRackId(subscription.rackId())
                .setMemberEpoch(member.assignment().memberEpoch())
                .setClientId(subscription.clientId())
                .setClientHost(subscription.clientHost())
                .setSubscribedTopicNames(List.copyOf(subscription.topicNames()))
                .setSubscribedTopicRegex(Objects.requireNonNullElse(subscription.topicRegex(), ""))
                .setAssignment(assignment(member.assignment().partitions()))
                .setTargetAssignment(assignment(target))
                .setMemberType(subscription.usesClassic() ? CLASSIC_MEMBER : CONSUMER_MEMBER);
    }

    private Assignment assignment(Set<PartitionId> partitions) {
        Assignment assignment = new Assignment();
        PartitionId.byTopic(partitions)
                .forEach((topicId, numbers) -> topics.name(topicId).ifPresent(name -> assignment
                        .topicPartitions()
                        .add(new TopicPartitions()
                                .setTopicId(topicId)
                                .setTopicName(name)
                                .setPartitions(numbers))));
        return assignment;
    }
}
