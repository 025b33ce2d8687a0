// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescription;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionGlobalStore;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionNode;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionSubtopology;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;

/** Describes streams groups for StreamsGroupDescribe, including the processor graph that a member has sent (KIP-1331). */
final class StreamsDescriptions {

    /** The maximum size of a topology description. It is a hundred times what large applications send. */
    static final int MAX_CHARS = 4_000_000;

    private StreamsDescriptions() {}

    static DescribedGroup describe(StreamsGroup group, TopicPlan plan) {
        return new DescribedGroup()
                .setGroupId(group.groupId())
                .setGroupState(group.stateName())
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName(TaskAssignor.NAME)
                .setTopology(StreamsTopologies.described(group.topology().orElse(null), plan.partitions()))
                .setTopologyDescription(group.soft().description())
                .setMembers(group.members().stream()
                        .map(member -> member(member, group.target(member.memberId())))
                        .toList());
    }

    private static Member member(StreamsMember member, Map<TaskId, TaskRole> target) {
        MemberMetadata metadata = member.metadata();
        MemberMetadata.Endpoint endpoint = metadata.endpoint();
        return new Member()
                .setMemberId(member.memberId())
                .setMemberEpoch(member.memberEpoch())
                .setInstanceId(metadata.instanceId())
                .setRackId(metadata.rackId())
                .setClientId(metadata.clientId())
                .setClientHost(metadata.clientHost())
                .setTopologyEpoch(metadata.topologyEpoch())
                .setProcessId(metadata.processId())
                .setUserEndpoint(
                        endpoint == null
                                ? null
                                : new Endpoint().setHost(endpoint.host()).setPort(endpoint.port()))
                .setClientTags(metadata.tags().entrySet().stream()
                        .map(tag -> new KeyValue().setKey(tag.getKey()).setValue(tag.getValue()))
                        .toList())
                .setAssignment(assignment(member.assignment().roles()))
                .setTargetAssignment(assignment(target));
    }

    private static Assignment assignment(Map<TaskId, TaskRole> tasks) {
        return new Assignment()
                .setActiveTasks(tasks(tasks, TaskRole.ACTIVE))
                .setStandbyTasks(tasks(tasks, TaskRole.STANDBY))
                .setWarmupTasks(tasks(tasks, TaskRole.WARMUP));
    }

    private static List<TaskIds> tasks(Map<TaskId, TaskRole> tasks, TaskRole role) {
        return TaskLists.list(tasks, role, (subtopology, partitions) -> new TaskIds()
                .setSubtopologyId(subtopology)
                .setPartitions(partitions));
    }

    /** Converts a description from the class of the update request to that of the describe response. */
    static TopologyDescription convert(StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescription sent) {
        return new TopologyDescription()
                .setSubtopologies(sent.subtopologies().stream()
                        .map(part -> new TopologyDescriptionSubtopology()
                                .setSubtopologyId(part.subtopologyId())
                                .setNodes(part.nodes().stream()
                                        .map(StreamsDescriptions::convert)
                                        .toList()))
                        .toList())
                .setGlobalStores(sent.globalStores().stream()
                        .map(store -> new TopologyDescriptionGlobalStore()
                                .setSource(convert(store.source()))
                                .setProcessor(convert(store.processor())))
                        .toList());
    }

    private static TopologyDescriptionNode convert(
            StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescriptionNode node) {
        return new TopologyDescriptionNode()
                .setName(node.name())
                .setNodeType(node.nodeType())
                .setSourceTopics(node.sourceTopics())
                .setSinkTopic(node.sinkTopic())
                .setStores(node.stores())
                .setSuccessors(node.successors());
    }

    static boolean isTooLong(TopologyDescription description) {
        Stream<TopologyDescriptionNode> nodes = Stream.concat(
                description.subtopologies().stream().flatMap(part -> part.nodes().stream()),
                description.globalStores().stream().flatMap(store -> Stream.of(store.source(), store.processor())));
        return nodes.mapToLong(StreamsDescriptions::chars).sum() > MAX_CHARS;
    }

    private static long chars(TopologyDescriptionNode node) {
        return node.name().length()
                + (node.sinkTopic() == null ? 0 : node.sinkTopic().length())
                + Stream.of(node.sourceTopics(), node.stores(), node.successors())
                        .flatMap(List::stream)
                        .mapToLong(String::length)
                        .sum();
    }
}
