// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;

import io.tailrace.cluster.group.KafkaRequest;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A member that behaves like a Kafka Streams thread. It sends its topology when it joins, and takes the assigned tasks. It reports its tasks
 * when they have changed or its last heartbeat failed.
 */
final class StreamsThread {

    private final StreamsBench bench;
    private final String memberId;
    private final String processId;
    private final @Nullable String instanceId;
    private Topology topology = StreamsBench.WORD_COUNT;
    private int epoch;
    private int endpointEpoch = -1;
    private @Nullable TaskOffsets offsets;
    private NavigableMap<TaskId, TaskRole> owned = new TreeMap<>();
    private @Nullable NavigableMap<TaskId, TaskRole> given;
    private @Nullable NavigableMap<TaskId, TaskRole> lastSent;

    StreamsThread(StreamsBench bench, String memberId, String processId) {
        this(bench, memberId, processId, null);
    }

    StreamsThread(StreamsBench bench, String memberId, String processId, @Nullable String instanceId) {
        this.bench = bench;
        this.memberId = memberId;
        this.processId = processId;
        this.instanceId = instanceId;
    }

    StreamsThread running(Topology other) {
        topology = other;
        return this;
    }

    /** Says from now on how much state it has. */
    StreamsThread reporting(@Nullable TaskOffsets told) {
        offsets = told;
        return this;
    }

    /** Lets each speak in turn until there is nothing more to move. */
    static void settle(StreamsThread... threads) {
        for (int round = 0; round < 10; round++) {
            threads[0].bench.advance(1_000);
            for (StreamsThread thread : threads) {
                thread.beatAndReconcile();
            }
        }
    }

    KafkaRequest next() {
        StreamsGroupHeartbeatRequestData request = heartbeat(epoch);
        if (epoch == JOIN_GROUP_MEMBER_EPOCH) {
            request.setRebalanceTimeoutMs(60_000)
                    .setTopology(message(topology))
                    .setProcessId(processId)
                    .setUserEndpoint(new Endpoint().setHost(processId).setPort(80))
                    .setClientTags(List.of());
        }
        if (epoch == JOIN_GROUP_MEMBER_EPOCH || !owned.equals(lastSent)) {
            request.setActiveTasks(owned(TaskRole.ACTIVE))
                    .setStandbyTasks(owned(TaskRole.STANDBY))
                    .setWarmupTasks(owned(TaskRole.WARMUP));
        }
        if (offsets != null) {
            request.setTaskOffsets(message(offsets.positions())).setTaskEndOffsets(message(offsets.ends()));
        }
        return StreamsBench.request(request);
    }

    private StreamsGroupHeartbeatRequestData heartbeat(int memberEpoch) {
        return new StreamsGroupHeartbeatRequestData()
                .setGroupId(StreamsBench.GROUP)
                .setMemberId(memberId)
                .setMemberEpoch(memberEpoch)
                .setEndpointInformationEpoch(endpointEpoch)
                .setInstanceId(instanceId);
    }

    private List<TaskIds> owned(TaskRole role) {
        return TaskLists.list(owned, role, (subtopology, partitions) -> new TaskIds()
                .setSubtopologyId(subtopology)
                .setPartitions(partitions));
    }

    private static List<TaskOffset> message(Map<TaskId, Long> offsets) {
        return offsets.entrySet().stream()
                .map(task -> new TaskOffset()
                        .setSubtopologyId(task.getKey().subtopology())
                        .setPartition(task.getKey().partition())
                        .setOffset(task.getValue()))
                .toList();
    }

    private static StreamsGroupHeartbeatRequestData.Topology message(Topology topology) {
        return new StreamsGroupHeartbeatRequestData.Topology()
                .setEpoch(topology.epoch())
                .setSubtopologies(topology.subtopologies().stream()
                        .map(part -> new Subtopology()
                                .setSubtopologyId(part.id())
                                .setSourceTopics(part.sourceTopics())
                                .setSourceTopicRegex(part.sourcePatterns())
                                .setStateChangelogTopics(message(part.changelogs()))
                                .setRepartitionSinkTopics(part.repartitionSinks())
                                .setRepartitionSourceTopics(message(part.repartitionSources()))
                                .setCopartitionGroups(part.copartitioned().stream()
                                        .map(group -> new CopartitionGroup()
                                                .setSourceTopics(group.sourceTopics())
                                                .setRepartitionSourceTopics(group.repartitionSources()))
                                        .toList()))
                        .toList());
    }

    private static List<TopicInfo> message(List<Topology.TopicSpec> topics) {
        return topics.stream()
                .map(topic -> new TopicInfo().setName(topic.name()).setPartitions(topic.partitions()))
                .toList();
    }

    /** Returns the tasks that a response assigns, or null if the assignment has not changed. */
    static @Nullable NavigableMap<TaskId, TaskRole> assigned(StreamsGroupHeartbeatResponseData response) {
        if (response.activeTasks() == null) {
            return null;
        }
        NavigableMap<TaskId, TaskRole> tasks = new TreeMap<>();
        Map.of(
                        TaskRole.ACTIVE,
                        response.activeTasks(),
                        TaskRole.STANDBY,
                        response.standbyTasks(),
                        TaskRole.WARMUP,
                        response.warmupTasks())
                .forEach((role, lists) -> lists.forEach(list -> list.partitions()
                        .forEach(partition -> tasks.put(new TaskId(list.subtopologyId(), partition), role))));
        return tasks;
    }

    /** Sends a heartbeat and handles the response. */
    StreamsGroupHeartbeatResponseData beat() {
        StreamsGroupHeartbeatResponseData response = bench.heartbeat(next());
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.FENCED_MEMBER_EPOCH || error == Errors.UNKNOWN_MEMBER_ID) {
            abandon();
        } else if (error == Errors.NONE) {
            if (epoch != JOIN_GROUP_MEMBER_EPOCH) {
                lastSent = new TreeMap<>(owned);
            }
            epoch = response.memberEpoch();
            endpointEpoch = response.endpointInformationEpoch();
            if (response.activeTasks() != null) {
                given = assigned(response);
            }
        }
        return response;
    }

    /** Sends a heartbeat whose answer gets lost; the next one names its tasks again. */
    void beatInTheDark() {
        bench.heartbeat(next());
        lastSent = null;
    }

    void reconcile() {
        if (given != null) {
            owned = new TreeMap<>(given);
            given = null;
        }
    }

    StreamsGroupHeartbeatResponseData beatAndReconcile() {
        StreamsGroupHeartbeatResponseData response = beat();
        reconcile();
        return response;
    }

    void leave(int how) {
        bench.heartbeat(at(how));
        abandon();
    }

    /** A heartbeat in this member epoch, which says nothing that it need not say. */
    KafkaRequest at(int memberEpoch) {
        if (memberEpoch == JOIN_GROUP_MEMBER_EPOCH) {
            abandon();
            return next();
        }
        return StreamsBench.request(heartbeat(memberEpoch));
    }

    /** Stops working; the next heartbeat joins. */
    void abandon() {
        owned = new TreeMap<>();
        given = null;
        lastSent = null;
        epoch = 0;
    }

    String memberId() {
        return memberId;
    }

    String processId() {
        return processId;
    }

    int epoch() {
        return epoch;
    }

    NavigableMap<TaskId, TaskRole> owned() {
        return owned;
    }

    long active() {
        return owned.values().stream().filter(role -> role == TaskRole.ACTIVE).count();
    }

    TaskAssignment assignment() {
        return Objects.requireNonNull(bench.group().member(memberId)).assignment();
    }
}
