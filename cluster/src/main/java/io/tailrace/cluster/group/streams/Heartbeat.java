// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;

import io.tailrace.cluster.group.KafkaRequest.Client;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.jspecify.annotations.Nullable;

/**
 * A StreamsGroupHeartbeat request with its topology and task lists parsed. A null field of the request means "unchanged".
 *
 * @param topology null unless the member joins
 * @param owned the tasks that the member owns; null if the request has no valid task lists
 */
record Heartbeat(
        StreamsGroupHeartbeatRequestData request,
        Client client,
        @Nullable Topology topology,
        @Nullable Map<TaskId, TaskRole> owned) {

    static Heartbeat parse(StreamsGroupHeartbeatRequestData request, Client client) {
        Map<TaskId, TaskRole> owned = new TreeMap<>();
        boolean isValid = add(request.activeTasks(), TaskRole.ACTIVE, owned)
                && add(request.standbyTasks(), TaskRole.STANDBY, owned)
                && add(request.warmupTasks(), TaskRole.WARMUP, owned);
        return new Heartbeat(request, client, StreamsTopologies.read(request.topology()), isValid ? owned : null);
    }

    /**
     * Adds the tasks of one list of a heartbeat to {@code into}, with the given role. Returns false if the list is
     * missing, or names a task that was already added.
     */
    private static boolean add(@Nullable List<TaskIds> lists, TaskRole role, Map<TaskId, TaskRole> into) {
        return lists != null
                && lists.stream().allMatch(list -> list.partitions().stream()
                        .allMatch(partition -> into.put(new TaskId(list.subtopologyId(), partition), role) == null));
    }

    /** Returns true if the request has only some of the three task lists, or repeats a task. */
    boolean hasInvalidTasks() {
        return owned == null
                && (request.activeTasks() != null || request.standbyTasks() != null || request.warmupTasks() != null);
    }

    String groupId() {
        return request.groupId();
    }

    String memberId() {
        return request.memberId();
    }

    int memberEpoch() {
        return request.memberEpoch();
    }

    @Nullable
    String instanceId() {
        return request.instanceId();
    }

    boolean joins() {
        return memberEpoch() == JOIN_GROUP_MEMBER_EPOCH;
    }

    /**
     * Returns the changelog offsets that the member reports for its tasks, or null if it reports none. A member sends
     * both positions and end offsets when it joins, and later only the list that has changed.
     */
    @Nullable
    TaskOffsets offsets() {
        return request.taskOffsets() == null && request.taskEndOffsets() == null
                ? null
                : new TaskOffsets(byTask(request.taskOffsets()), byTask(request.taskEndOffsets()));
    }

    private static Map<TaskId, Long> byTask(@Nullable List<TaskOffset> reported) {
        Map<TaskId, Long> offsets = new HashMap<>();
        if (reported != null) {
            reported.forEach(task -> offsets.put(new TaskId(task.subtopologyId(), task.partition()), task.offset()));
        }
        return offsets;
    }
}
