// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.streams;

import io.tailrace.broker.api.group.GroupDescriptions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.streams.MemberTraits;
import io.tailrace.cluster.group.streams.StreamsRequest.Describe;
import io.tailrace.cluster.group.streams.StreamsRequest.Described;
import io.tailrace.cluster.group.streams.StreamsRequest.DescribedMember;
import io.tailrace.cluster.group.streams.TaskId;
import io.tailrace.cluster.group.streams.TaskLists;
import io.tailrace.cluster.group.streams.TaskRole;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * StreamsGroupDescribe, key 89, versions 0 and 1 (KIP-1071).
 *
 * <p>Streams groups only; any other id is GROUP_ID_NOT_FOUND. A group with a topic that the caller may not describe is answered with
 * TOPIC_AUTHORIZATION_FAILED and no members.
 */
public final class StreamsGroupDescribeApi implements KafkaApi<StreamsGroupDescribeRequestData> {

    // Of a topology description that was asked for.
    private static final byte NOT_STORED = 1;
    private static final byte AVAILABLE = 3;

    private final GroupDescriptions descriptions;
    private final MetadataView metadata;
    private final Authorizer authorizer;

    public StreamsGroupDescribeApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
        this.metadata = metadata;
        this.authorizer = authorizer;
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.STREAMS_GROUP_DESCRIBE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, StreamsGroupDescribeRequestData request) {
        return descriptions
                .describe(
                        context,
                        request.groupIds(),
                        new GroupDescriptions.Kind<>(
                                GroupFeature.STREAMS.isOff(metadata),
                                Describe::new,
                                Described.class,
                                (groupId, found) -> response(context, groupId, found, request),
                                StreamsGroupDescribeApi::refused))
                .map(described -> new StreamsGroupDescribeResponseData().setGroups(described));
    }

    private DescribedGroup response(
            RequestContext context, String groupId, Described found, StreamsGroupDescribeRequestData request) {
        if (groupId.isEmpty()) {
            return refused(groupId, Errors.INVALID_GROUP_ID);
        }
        if (found.error() != Errors.NONE) {
            return refused(groupId, found.error()).setErrorMessage(found.message());
        }
        if (found.topology() != null
                && !found.topology().topics().stream()
                        .allMatch(topic ->
                                authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, topic))) {
            return refused(groupId, Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        DescribedGroup group = new DescribedGroup()
                .setGroupId(groupId)
                .setGroupState(found.state())
                .setGroupEpoch(found.groupEpoch())
                .setAssignmentEpoch(found.assignmentEpoch())
                .setAssignorName(found.assignor())
                .setTopology(StreamsTopologies.described(found.topology(), found.partitions()))
                .setMembers(found.members().stream()
                        .map(StreamsGroupDescribeApi::member)
                        .toList())
                .setAuthorizedOperations(
                        descriptions.operations(context, groupId, request.includeAuthorizedOperations()));
        if (!request.includeTopologyDescription()) {
            return group;
        }
        return found.description() == null
                ? group.setTopologyDescriptionStatus(NOT_STORED)
                : group.setTopologyDescriptionStatus(AVAILABLE)
                        .setTopologyDescription(StreamsDescriptions.toResponse(found.description()));
    }

    private static Member member(DescribedMember member) {
        MemberTraits traits = member.traits();
        MemberTraits.Endpoint endpoint = traits.endpoint();
        return new Member()
                .setMemberId(member.memberId())
                .setMemberEpoch(member.memberEpoch())
                .setInstanceId(traits.instanceId())
                .setRackId(traits.rackId())
                .setClientId(traits.clientId())
                .setClientHost(traits.clientHost())
                .setTopologyEpoch(traits.topologyEpoch())
                .setProcessId(traits.processId())
                .setUserEndpoint(
                        endpoint == null
                                ? null
                                : new Endpoint().setHost(endpoint.host()).setPort(endpoint.port()))
                .setClientTags(traits.tags().entrySet().stream()
                        .map(tag -> new KeyValue().setKey(tag.getKey()).setValue(tag.getValue()))
                        .toList())
                .setAssignment(assignment(member.assigned()))
                .setTargetAssignment(assignment(member.target()));
    }

    private static Assignment assignment(Map<TaskId, TaskRole> tasks) {
        return new Assignment()
                .setActiveTasks(tasks(tasks, TaskRole.ACTIVE))
                .setStandbyTasks(tasks(tasks, TaskRole.STANDBY))
                .setWarmupTasks(tasks(tasks, TaskRole.WARMUP));
    }

    private static List<TaskIds> tasks(Map<TaskId, TaskRole> tasks, TaskRole role) {
        List<TaskIds> ids = new ArrayList<>();
        TaskLists.partitions(tasks, role)
                .forEach((subtopology, partitions) ->
                        ids.add(new TaskIds().setSubtopologyId(subtopology).setPartitions(partitions)));
        return ids;
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
