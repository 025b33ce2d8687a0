// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.group.streams.MemberMetadata.Endpoint;
import io.tailrace.cluster.group.streams.Topology.Copartitioned;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import io.tailrace.cluster.group.streams.Topology.TopicSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.coordinator.group.generated.StreamsGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue;
import org.jspecify.annotations.Nullable;

/**
 * Converts the state of a streams group to and from Kafka's log records.
 *
 * <pre>
 *  17 StreamsGroupMetadata                    group epoch, hash of its topics, settings of the last assignment
 *  19 StreamsGroupMemberMetadata              a member's identity and settings
 *  20 StreamsGroupTargetAssignmentMetadata    group epoch that the target was made for
 *  21 StreamsGroupTargetAssignmentMember      a member's target assignment
 *  22 StreamsGroupCurrentMemberAssignment     its current assignment, epoch and state
 *  23 StreamsGroupTopology                    the topology
 * </pre>
 */
final class StreamsRecords {

    private static final int VERSION = 0;

    private StreamsRecords() {}

    /**
     * The content of the group's metadata record.
     *
     * @param validTopologyEpoch the topology's epoch if all its topics exist, otherwise -1
     * @param configs the assignor's settings, by Kafka's names
     */
    record GroupEpoch(int epoch, long metadataHash, int validTopologyEpoch, SortedMap<String, String> configs) {
        static final GroupEpoch NONE = new GroupEpoch(0, 0, -1, new TreeMap<>());
    }

    static CoordinatorRecord epoch(String groupId, GroupEpoch next) {
        return CoordinatorRecord.of(
                new StreamsGroupMetadataKey().setGroupId(groupId),
                new StreamsGroupMetadataValue()
                        .setEpoch(next.epoch())
                        .setMetadataHash(next.metadataHash())
                        .setValidatedTopologyEpoch(next.validTopologyEpoch())
                        .setLastAssignmentConfigs(next.configs().entrySet().stream()
                                .map(config -> new StreamsGroupMetadataValue.LastAssignmentConfig()
                                        .setKey(config.getKey())
                                        .setValue(config.getValue()))
                                .toList()),
                VERSION);
    }

    static GroupEpoch read(StreamsGroupMetadataValue value) {
        SortedMap<String, String> configs = new TreeMap<>();
        if (value.lastAssignmentConfigs() != null) {
            value.lastAssignmentConfigs().forEach(config -> configs.put(config.key(), config.value()));
        }
        return new GroupEpoch(value.epoch(), value.metadataHash(), value.validatedTopologyEpoch(), configs);
    }

    /** Returns the tombstones for a group. The group's own record comes last. */
    static List<CoordinatorRecord> groupGone(String groupId) {
        return List.of(
                CoordinatorRecord.tombstone(new StreamsGroupTargetAssignmentMetadataKey().setGroupId(groupId)),
                CoordinatorRecord.tombstone(new StreamsGroupTopologyKey().setGroupId(groupId)),
                CoordinatorRecord.tombstone(new StreamsGroupMetadataKey().setGroupId(groupId)));
    }

    static CoordinatorRecord member(String groupId, String memberId, MemberMetadata metadata) {
        Endpoint endpoint = metadata.endpoint();
        return CoordinatorRecord.of(
                new StreamsGroupMemberMetadataKey().setGroupId(groupId).setMemberId(memberId),
                new StreamsGroupMemberMetadataValue()
                        .setInstanceId(metadata.instanceId())
                        .setRackId(metadata.rackId())
                        .setClientId(metadata.clientId())
                        .setClientHost(metadata.clientHost())
                        .setRebalanceTimeoutMs(metadata.rebalanceTimeoutMs())
                        .setTopologyEpoch(metadata.topologyEpoch())
                        .setProcessId(metadata.processId())
                        .setUserEndpoint(
                                endpoint == null
                                        ? null
                                        : new StreamsGroupMemberMetadataValue.Endpoint()
                                                .setHost(endpoint.host())
                                                .setPort(endpoint.port()))
                        .setClientTags(metadata.tags().entrySet().stream()
                                .map(tag -> new StreamsGroupMemberMetadataValue.KeyValue()
                                        .setKey(tag.getKey())
                                        .setValue(tag.getValue()))
                                .toList()),
                VERSION);
    }

    static MemberMetadata read(StreamsGroupMemberMetadataValue value) {
        SortedMap<String, String> tags = new TreeMap<>();
        value.clientTags().forEach(tag -> tags.put(tag.key(), tag.value()));
        StreamsGroupMemberMetadataValue.Endpoint endpoint = value.userEndpoint();
        return new MemberMetadata(
                value.instanceId(),
                value.rackId(),
                value.clientId(),
                value.clientHost(),
                value.rebalanceTimeoutMs(),
                value.topologyEpoch(),
                value.processId(),
                endpoint == null ? null : new Endpoint(endpoint.host(), endpoint.port()),
                tags);
    }

    /** Returns the tombstones for a member, in Kafka's order. */
    static List<CoordinatorRecord> memberGone(String groupId, String memberId) {
        return List.of(
                CoordinatorRecord.tombstone(new StreamsGroupCurrentMemberAssignmentKey()
                        .setGroupId(groupId)
                        .setMemberId(memberId)),
                CoordinatorRecord.tombstone(new StreamsGroupTargetAssignmentMemberKey()
                        .setGroupId(groupId)
                        .setMemberId(memberId)),
                CoordinatorRecord.tombstone(
                        new StreamsGroupMemberMetadataKey().setGroupId(groupId).setMemberId(memberId)));
    }

    static CoordinatorRecord targetEpoch(String groupId, int epoch, long nowMs) {
        return CoordinatorRecord.of(
                new StreamsGroupTargetAssignmentMetadataKey().setGroupId(groupId),
                new StreamsGroupTargetAssignmentMetadataValue()
                        .setAssignmentEpoch(epoch)
                        .setAssignmentTimestamp(nowMs),
                VERSION);
    }

    static CoordinatorRecord target(String groupId, String memberId, Map<TaskId, TaskRole> tasks) {
        return CoordinatorRecord.of(
                new StreamsGroupTargetAssignmentMemberKey().setGroupId(groupId).setMemberId(memberId),
                new StreamsGroupTargetAssignmentMemberValue()
                        .setActiveTasks(wanted(tasks, TaskRole.ACTIVE))
                        .setStandbyTasks(wanted(tasks, TaskRole.STANDBY))
                        .setWarmupTasks(wanted(tasks, TaskRole.WARMUP)),
                VERSION);
    }

    private static List<StreamsGroupTargetAssignmentMemberValue.TaskIds> wanted(
            Map<TaskId, TaskRole> tasks, TaskRole role) {
        return TaskLists.list(
                tasks, role, (subtopology, partitions) -> new StreamsGroupTargetAssignmentMemberValue.TaskIds()
                        .setSubtopologyId(subtopology)
                        .setPartitions(partitions));
    }

    static NavigableMap<TaskId, TaskRole> read(StreamsGroupTargetAssignmentMemberValue value) {
        NavigableMap<TaskId, TaskRole> tasks = new TreeMap<>();
        Map.of(
                        TaskRole.ACTIVE, value.activeTasks(),
                        TaskRole.STANDBY, value.standbyTasks(),
                        TaskRole.WARMUP, value.warmupTasks())
                .forEach((role, lists) -> lists.forEach(list -> list.partitions()
                        .forEach(partition -> tasks.put(new TaskId(list.subtopologyId(), partition), role))));
        return Collections.unmodifiableNavigableMap(tasks);
    }

    static CoordinatorRecord assignment(String groupId, String memberId, TaskAssignment assignment) {
        return CoordinatorRecord.of(
                new StreamsGroupCurrentMemberAssignmentKey().setGroupId(groupId).setMemberId(memberId),
                new StreamsGroupCurrentMemberAssignmentValue()
                        .setMemberEpoch(assignment.memberEpoch())
                        .setPreviousMemberEpoch(assignment.previousEpoch())
                        .setState(assignment.state().code())
                        .setActiveTasks(granted(assignment.assigned(), TaskRole.ACTIVE))
                        .setStandbyTasks(granted(assignment.assigned(), TaskRole.STANDBY))
                        .setWarmupTasks(granted(assignment.assigned(), TaskRole.WARMUP))
                        .setActiveTasksPendingRevocation(granted(assignment.revoking(), TaskRole.ACTIVE))
                        .setStandbyTasksPendingRevocation(granted(assignment.revoking(), TaskRole.STANDBY))
                        .setWarmupTasksPendingRevocation(granted(assignment.revoking(), TaskRole.WARMUP)),
                VERSION);
    }

    private static List<StreamsGroupCurrentMemberAssignmentValue.TaskIds> granted(
            Map<TaskId, Grant> grants, TaskRole role) {
        NavigableMap<TaskId, TaskRole> roles = new TreeMap<>();
        grants.forEach((task, grant) -> roles.put(task, grant.role()));
        List<StreamsGroupCurrentMemberAssignmentValue.TaskIds> ids = new ArrayList<>();
        TaskLists.partitions(roles, role).forEach((subtopology, partitions) -> {
            StreamsGroupCurrentMemberAssignmentValue.TaskIds list =
                    new StreamsGroupCurrentMemberAssignmentValue.TaskIds()
                            .setSubtopologyId(subtopology)
                            .setPartitions(partitions);
            if (role == TaskRole.ACTIVE) {
                List<Integer> epochs = new ArrayList<>(partitions.size());
                for (int partition : partitions) {
                    Grant grant = grants.get(new TaskId(subtopology, partition));
                    epochs.add(grant == null ? 0 : grant.since());
                }
                list.setAssignmentEpochs(epochs);
            }
            ids.add(list);
        });
        return ids;
    }

    static TaskAssignment read(StreamsGroupCurrentMemberAssignmentValue value) {
        int epoch = value.memberEpoch();
        NavigableMap<TaskId, Grant> assigned = new TreeMap<>();
        grants(value.warmupTasks(), TaskRole.WARMUP, epoch, assigned);
        grants(value.standbyTasks(), TaskRole.STANDBY, epoch, assigned);
        grants(value.activeTasks(), TaskRole.ACTIVE, epoch, assigned);
        NavigableMap<TaskId, Grant> revoking = new TreeMap<>();
        grants(value.warmupTasksPendingRevocation(), TaskRole.WARMUP, epoch, revoking);
        grants(value.standbyTasksPendingRevocation(), TaskRole.STANDBY, epoch, revoking);
        grants(value.activeTasksPendingRevocation(), TaskRole.ACTIVE, epoch, revoking);
        return new TaskAssignment(
                epoch, value.previousMemberEpoch(), TaskAssignment.State.of(value.state()), assigned, revoking);
    }

    /**
     * Reads a member's tasks of one role from a log record, with the epoch in which the member got each. If the record
     * has no such epochs, the member epoch is used.
     */
    private static void grants(
            List<StreamsGroupCurrentMemberAssignmentValue.TaskIds> lists,
            TaskRole role,
            int memberEpoch,
            Map<TaskId, Grant> into) {
        for (StreamsGroupCurrentMemberAssignmentValue.TaskIds list : lists) {
            List<Integer> epochs = list.assignmentEpochs();
            for (int i = 0; i < list.partitions().size(); i++) {
                int since = epochs != null && i < epochs.size() ? epochs.get(i) : memberEpoch;
                into.put(new TaskId(list.subtopologyId(), list.partitions().get(i)), new Grant(role, since));
            }
        }
    }

    static CoordinatorRecord topology(String groupId, Topology topology) {
        return CoordinatorRecord.of(
                new StreamsGroupTopologyKey().setGroupId(groupId),
                new StreamsGroupTopologyValue()
                        .setEpoch(topology.epoch())
                        .setSubtopologies(topology.subtopologies().stream()
                                .map(StreamsRecords::subtopology)
                                .toList()),
                VERSION);
    }

    private static StreamsGroupTopologyValue.Subtopology subtopology(Subtopology subtopology) {
        return new StreamsGroupTopologyValue.Subtopology()
                .setSubtopologyId(subtopology.id())
                .setSourceTopics(subtopology.sourceTopics())
                .setSourceTopicRegex(subtopology.sourcePatterns())
                .setStateChangelogTopics(specs(subtopology.changelogs()))
                .setRepartitionSinkTopics(subtopology.repartitionSinks())
                .setRepartitionSourceTopics(specs(subtopology.repartitionSources()))
                .setCopartitionGroups(subtopology.copartitioned().stream()
                        .map(together -> new StreamsGroupTopologyValue.CopartitionGroup()
                                .setSourceTopics(together.sourceTopics())
                                .setSourceTopicRegex(together.sourcePatterns())
                                .setRepartitionSourceTopics(together.repartitionSources()))
                        .toList());
    }

    private static List<StreamsGroupTopologyValue.TopicInfo> specs(List<TopicSpec> topics) {
        return topics.stream()
                .map(topic -> new StreamsGroupTopologyValue.TopicInfo()
                        .setName(topic.name())
                        .setPartitions(topic.partitions())
                        .setReplicationFactor(topic.replicationFactor())
                        .setTopicConfigs(topic.configs().entrySet().stream()
                                .map(config -> new StreamsGroupTopologyValue.TopicConfig()
                                        .setKey(config.getKey())
                                        .setValue(config.getValue()))
                                .toList()))
                .toList();
    }

    static @Nullable Topology read(@Nullable StreamsGroupTopologyValue value) {
        return value == null
                ? null
                : new Topology(
                        value.epoch(),
                        value.subtopologies().stream()
                                .map(subtopology -> new Subtopology(
                                        subtopology.subtopologyId(),
                                        subtopology.sourceTopics(),
                                        subtopology.sourceTopicRegex(),
                                        readSpecs(subtopology.stateChangelogTopics()),
                                        subtopology.repartitionSinkTopics(),
                                        readSpecs(subtopology.repartitionSourceTopics()),
                                        subtopology.copartitionGroups().stream()
                                                .map(together -> new Copartitioned(
                                                        together.sourceTopics(),
                                                        together.sourceTopicRegex(),
                                                        together.repartitionSourceTopics()))
                                                .toList()))
                                .toList());
    }

    private static List<TopicSpec> readSpecs(List<StreamsGroupTopologyValue.TopicInfo> topics) {
        return topics.stream()
                .map(topic -> {
                    SortedMap<String, String> configs = new TreeMap<>();
                    topic.topicConfigs().forEach(config -> configs.put(config.key(), config.value()));
                    return new TopicSpec(topic.name(), topic.partitions(), topic.replicationFactor(), configs);
                })
                .toList();
    }
}
