// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupDescriptions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.share.ShareMember;
import io.tailrace.cluster.group.share.ShareRequest.Describe;
import io.tailrace.cluster.group.share.ShareRequest.Described;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ShareGroupDescribe, key 77, version 1 (KIP-932): share groups only; any other id is GROUP_ID_NOT_FOUND. Topics that are gone are left out of assignments.
 * A group with a topic that the caller may not describe is answered with TOPIC_AUTHORIZATION_FAILED and no members.
 */
public final class ShareGroupDescribeApi implements KafkaApi<ShareGroupDescribeRequestData> {

    private final GroupDescriptions descriptions;
    private final MetadataView metadata;
    private final Authorizer authorizer;

    public ShareGroupDescribeApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
        this.metadata = metadata;
        this.authorizer = authorizer;
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.SHARE_GROUP_DESCRIBE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ShareGroupDescribeRequestData request) {
        return descriptions
                .describe(
                        context,
                        request.groupIds(),
                        new GroupDescriptions.Kind<>(
                                GroupFeature.SHARE.isOff(metadata),
                                Describe::new,
                                Described.class,
                                (groupId, found) ->
                                        response(context, groupId, found, request.includeAuthorizedOperations()),
                                ShareGroupDescribeApi::refused))
                .map(described -> new ShareGroupDescribeResponseData().setGroups(described));
    }

    private DescribedGroup response(RequestContext context, String groupId, Described found, boolean operations) {
        if (groupId.isEmpty()) {
            return refused(groupId, Errors.INVALID_GROUP_ID);
        }
        if (found.error() != Errors.NONE) {
            return refused(groupId, found.error()).setErrorMessage(found.message());
        }
        List<Member> members = found.members().stream().map(this::member).toList();
        boolean visible = members.stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        member.assignment().topicPartitions().stream().map(TopicPartitions::topicName)))
                .distinct()
                .allMatch(topic -> authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, topic));
        if (!visible) {
            return refused(groupId, Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        return new DescribedGroup()
                .setGroupId(groupId)
                .setGroupState(found.state())
                .setGroupEpoch(found.groupEpoch())
                .setAssignmentEpoch(found.assignmentEpoch())
                .setAssignorName(found.assignor())
                .setMembers(members)
                .setAuthorizedOperations(descriptions.operations(context, groupId, operations));
    }

    private Member member(ShareMember member) {
        return new Member()
                .setMemberId(member.memberId())
                .setRackId(member.rackId())
                .setMemberEpoch(member.memberEpoch())
                .setClientId(member.clientId())
                .setClientHost(member.clientHost())
                .setSubscribedTopicNames(List.copyOf(member.topicNames()))
                .setAssignment(assignment(member.assigned()));
    }

    private Assignment assignment(Collection<PartitionId> partitions) {
        ClusterImage image = metadata.image();
        Map<Uuid, List<Integer>> topics = new TreeMap<>();
        partitions.forEach(partition -> topics.computeIfAbsent(partition.topicId(), topic -> new ArrayList<>())
                .add(partition.partition()));
        Assignment assignment = new Assignment();
        topics.forEach((topicId, numbers) -> image.topic(topicId).ifPresent(topic -> assignment
                .topicPartitions()
                .add(new TopicPartitions()
                        .setTopicId(topicId)
                        .setTopicName(topic.name())
                        .setPartitions(numbers))));
        return assignment;
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
