// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.streams.StreamsSoftState.Endpoints;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Status;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TaskIds;
import org.jspecify.annotations.Nullable;

/** Handles a heartbeat: validates it, runs the steps of {@link StreamsRebalance}, and builds the response. */
final class StreamsHeartbeats {

    private final GroupTable groups;
    private final StreamsRebalance rebalance;
    private final MemberChecks members;
    private final StreamsChecks checks;
    private final EndpointMap endpointMap;

    StreamsHeartbeats(GroupTable groups, StreamsRebalance rebalance, EndpointMap endpointMap, MemberChecks members) {
        this.groups = groups;
        this.rebalance = rebalance;
        this.members = members;
        this.checks = new StreamsChecks(members);
        this.endpointMap = endpointMap;
    }

    StreamsHeartbeatAnswer decide(Heartbeat beat, Turn<GroupAnswer, GroupFollowUp> turn) {
        Refusal malformed = StreamsChecks.malformed(beat);
        if (malformed != null) {
            return refused(malformed);
        }
        return beat.memberEpoch() < 0 ? leave(beat, turn) : beat(beat, turn);
    }

    private StreamsHeartbeatAnswer beat(Heartbeat beat, Turn<GroupAnswer, GroupFollowUp> turn) {
        Group existing = groups.get(beat.groupId());
        Refusal refusal = checks.refusal(beat, existing);
        if (refusal != null) {
            return refused(refusal);
        }
        if (existing != null && !(existing instanceof StreamsGroup)) {
            existing.tombstones().forEach(turn::persist);
        }
        StreamsMember before = takeOver(beat, turn);
        StreamsGroup group = rebalance.refresh(beat, before, turn);
        TopicPlan plan = rebalance.plan(group);
        rebalance.retarget(group, plan, turn);
        TaskAssignment held = before == null ? TaskAssignment.NOTHING : before.assignment();
        TaskReconciler.Report report = new TaskReconciler.Report(beat.owned(), beat.joins());
        TaskAssignment holds = rebalance.reconcile(group, beat.memberId(), report, turn);
        rebalance.keepAlive(group, beat.memberId(), turn);
        if (beat.request().shutdownApplication()) {
            group.soft().noteShutdown(beat.memberId());
        }
        return answer(beat, group, plan, needsAssignment(beat, held, holds) ? holds.roles() : null, turn);
    }

    /**
     * Returns true if the response must carry the member's assignment. That is the case if the member joins, if the
     * assignment has changed, or if the reported epoch or tasks show that the member has missed a response.
     */
    private static boolean needsAssignment(Heartbeat beat, TaskAssignment held, TaskAssignment holds) {
        NavigableMap<TaskId, TaskRole> roles = holds.roles();
        return beat.joins()
                || beat.memberEpoch() != held.memberEpoch()
                || !roles.equals(held.roles())
                || (beat.owned() != null && !roles.equals(beat.owned()));
    }

    private StreamsHeartbeatAnswer answer(
            Heartbeat beat,
            StreamsGroup group,
            TopicPlan plan,
            @Nullable NavigableMap<TaskId, TaskRole> assignment,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsMember member = Objects.requireNonNull(group.member(beat.memberId()));
        Endpoints endpoints = endpointMap.of(group);
        boolean sendEndpoints = endpoints.epoch() != beat.request().endpointInformationEpoch()
                && !(beat.request().endpointInformationEpoch() < 0
                        && endpoints.all().isEmpty());
        StreamsGroupHeartbeatResponseData response = new StreamsGroupHeartbeatResponseData()
                .setMemberId(beat.memberId())
                .setMemberEpoch(member.assignment().memberEpoch())
                .setHeartbeatIntervalMs(rebalance.intervalMs(group, plan, turn))
                .setStatus(statuses(group, member, plan, turn).stream()
                        .map(status -> new Status()
                                .setStatusCode(status.code().number())
                                .setStatusDetail(status.detail()))
                        .toList())
                .setTopologyDescriptionRequired(group.soft().shouldRequestDescription(turn.nowMs()))
                .setEndpointInformationEpoch(endpoints.epoch())
                .setPartitionsByUserEndpoint(sendEndpoints ? endpoints.all() : null);
        if (assignment != null) {
            response.setActiveTasks(tasks(assignment, TaskRole.ACTIVE))
                    .setStandbyTasks(tasks(assignment, TaskRole.STANDBY))
                    .setWarmupTasks(tasks(assignment, TaskRole.WARMUP));
        }
        return new StreamsHeartbeatAnswer(response, plan.missing());
    }

    private static List<TaskIds> tasks(Map<TaskId, TaskRole> tasks, TaskRole role) {
        return TaskLists.list(tasks, role, (subtopology, partitions) -> new TaskIds()
                .setSubtopologyId(subtopology)
                .setPartitions(partitions));
    }

    private static StreamsHeartbeatAnswer refused(Refusal refusal) {
        return new StreamsHeartbeatAnswer(
                new StreamsGroupHeartbeatResponseData()
                        .setErrorCode(refusal.error().code())
                        .setErrorMessage(refusal.message()),
                List.of());
    }

    private List<StreamsStatus> statuses(
            StreamsGroup group, StreamsMember member, TopicPlan plan, Turn<GroupAnswer, GroupFollowUp> turn) {
        List<StreamsStatus> statuses = new ArrayList<>();
        if (group.topology()
                .filter(topology -> member.metadata().topologyEpoch() < topology.epoch())
                .isPresent()) {
            statuses.add(new StreamsStatus(
                    StreamsStatus.Code.STALE_TOPOLOGY,
                    "The member's topology epoch " + member.metadata().topologyEpoch()
                            + " is behind the topology epoch of the group."));
        }
        if (plan.problem() != null) {
            statuses.add(plan.problem());
        }
        String shutdownBy = group.soft().shutdownBy();
        if (shutdownBy != null) {
            statuses.add(new StreamsStatus(
                    StreamsStatus.Code.SHUTDOWN_APPLICATION,
                    "Streams group member " + shutdownBy + " encountered a fatal error and requested a shutdown for the"
                            + " entire application."));
        }
        if (rebalance.delaysAssignment(group, turn)) {
            // Without this status, clients treat the empty assignment as final.
            statuses.add(new StreamsStatus(
                    StreamsStatus.Code.ASSIGNMENT_DELAYED,
                    group.soft().firstAssignmentMs().isPresent()
                            ? "Assignment delayed due to the configured initial rebalance delay."
                            : "Assignment delayed due to the configured assignment interval."));
        }
        return statuses;
    }

    /**
     * Returns the member before this heartbeat, or null if it is new. A returning static member first inherits the
     * state of its old member id.
     */
    private @Nullable StreamsMember takeOver(Heartbeat beat, Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsGroup group = groups.find(beat.groupId(), StreamsGroup.class).orElse(null);
        if (group == null) {
            return null;
        }
        StreamsMember owner = beat.instanceId() == null ? null : group.staticMember(beat.instanceId());
        return owner == null || owner.memberId().equals(beat.memberId())
                ? group.member(beat.memberId())
                : rebalance.replace(group, owner, beat.memberId(), turn);
    }

    /** Handles a member that leaves permanently, or a static member that leaves temporarily. */
    private StreamsHeartbeatAnswer leave(Heartbeat beat, Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsGroup group = groups.find(beat.groupId(), StreamsGroup.class).orElse(null);
        if (group == null) {
            return refused(members.notFound(beat.groupId(), groups.get(beat.groupId())));
        }
        Refusal refusal = MemberChecks.leave(group, beat.memberId(), beat.instanceId());
        if (refusal != null) {
            return refused(refusal);
        }
        StreamsMember member = Objects.requireNonNull(group.member(beat.memberId()));
        if (beat.memberEpoch() == LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
            rebalance.park(group, member, turn);
        } else {
            rebalance.remove(group, member, turn);
        }
        return new StreamsHeartbeatAnswer(
                new StreamsGroupHeartbeatResponseData()
                        .setMemberId(beat.memberId())
                        .setMemberEpoch(beat.memberEpoch())
                        .setStatus(List.of())
                        .setEndpointInformationEpoch(0),
                List.of());
    }
}
