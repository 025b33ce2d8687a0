// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.EmptySince;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.consumer.TopicCounts;
import io.tailrace.cluster.group.streams.StreamsRecords.GroupEpoch;
import io.tailrace.cluster.group.streams.StreamsSoftState.Planned;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The rebalance steps of a streams group:
 *
 * <ol>
 *   <li>Add or update the member and the topology (record types 19 and 23).
 *   <li>Bump the group epoch if members, topology, topics or settings changed (record type 17).
 *   <li>Compute a new target assignment if all topics exist, the group epoch is ahead of the target, and the assignment
 *       interval has passed (record types 21 and 20).
 *   <li>Move the member one step towards its target (record type 22).
 * </ol>
 *
 * <p>Records are applied as they are written, so each step sees the result of the previous one. Only heartbeats drive
 * these steps.
 */
record StreamsRebalance(StreamsGroupSettings rules, GroupTable groups, TopicCounts topics) {

    /**
     * The first group epoch of a new group. It is 2 because members are given epoch 1 while they wait for the first
     * assignment, whose epoch must be higher.
     */
    private static final int FIRST_EPOCH = 2;

    private static final Topology NO_TOPOLOGY = new Topology(-1, List.of());

    private static final String STANDBYS = "num.standby.replicas";
    /**
     * The rebalance timeout of a member whose log record has none, which another broker implementation may have
     * written. It is the default of {@code max.poll.interval.ms}.
     */
    private static final int DEFAULT_REBALANCE_TIMEOUT_MS = 300_000;
    /** The shortest heartbeat interval during a rebalance. */
    private static final int MIN_INTERVAL_MS = 100;
    /**
     * The heartbeat interval during a rebalance is at least this long per member. This limits a group of any size to
     * 500 heartbeats per second.
     */
    private static final int MIN_INTERVAL_MS_PER_MEMBER = 2;

    /** Resolves the topology against the current topics. */
    TopicPlan plan(StreamsGroup group) {
        return planned(group).plan();
    }

    private Planned planned(StreamsGroup group) {
        Object now = topics.identity();
        Planned known = group.soft().plannedFor(now);
        if (known == null) {
            Topology topology = group.topology().orElse(NO_TOPOLOGY);
            known = new Planned(TopicPlan.of(topology, topics::count), topics.hash(topology.topics()));
            group.soft().notePlan(now, known);
        }
        return known;
    }

    /** Moves the state of a returning static member to its new member id. */
    StreamsMember replace(
            StreamsGroup group, StreamsMember owner, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        String groupId = group.groupId();
        NavigableMap<TaskId, TaskRole> target = group.target(owner.memberId());
        StreamsRecords.memberGone(groupId, owner.memberId()).forEach(turn::persist);
        StreamsTimer.cancelAll(groupId, owner.memberId(), turn);
        turn.persist(StreamsRecords.member(groupId, memberId, owner.metadata()));
        turn.persist(StreamsRecords.target(groupId, memberId, target));
        turn.persist(
                StreamsRecords.assignment(groupId, memberId, owner.assignment().taken()));
        turn.followUp(new StreamsKind.Changed(groupId));
        return Objects.requireNonNull(group.member(memberId));
    }

    /**
     * Adds or updates the member, and bumps the group epoch if needed.
     *
     * @param before the member before this heartbeat; null if it is new, in which case the group may be new too
     */
    StreamsGroup refresh(Heartbeat beat, @Nullable StreamsMember before, Turn<GroupAnswer, GroupFollowUp> turn) {
        String groupId = beat.groupId();
        MemberMetadata former = before == null ? MemberMetadata.NONE : before.metadata();
        MemberMetadata next = former.updated(beat);
        boolean changed = before == null || !next.equals(former);
        if (changed) {
            turn.persist(StreamsRecords.member(groupId, beat.memberId(), next));
            turn.followUp(new StreamsKind.Changed(groupId));
        }
        StreamsGroup group = groups.find(groupId, StreamsGroup.class).orElseThrow();
        if (before == null && group.size() == 1) {
            group.soft().begin(turn.steadyMs() + rules.initialDelayMs(topics.groupConfigs(groupId)));
        }
        Topology reported = beat.topology();
        if (reported != null && replacesTopology(reported, group)) {
            turn.persist(StreamsRecords.topology(groupId, reported));
            changed = true;
        }
        TaskOffsets offsets = beat.offsets();
        if (offsets != null) {
            group.soft().noteOffsets(beat.memberId(), offsets);
            changed |= group.epoch() == group.targetEpoch()
                    && warmups(group, candidates(group)).isAnyDone();
        }
        raiseEpoch(group, changed, turn);
        return group;
    }

    /**
     * Returns true if the topology that a member reports should replace the group's. A member with an older topology
     * epoch may join, but its topology is adopted only if it is the only member.
     */
    private static boolean replacesTopology(Topology reported, StreamsGroup group) {
        return group.topology()
                .map(known -> !known.equals(reported) && (reported.epoch() >= known.epoch() || group.size() == 1))
                .orElse(true);
    }

    /** Bumps the group epoch if anything has changed since the last one. */
    private void raiseEpoch(StreamsGroup group, boolean changed, Turn<GroupAnswer, GroupFollowUp> turn) {
        GroupEpoch last = group.groupEpoch();
        GroupEpoch now = current(group);
        if (changed || !now.equals(last)) {
            int next = Math.max(FIRST_EPOCH, last.epoch() + 1);
            GroupEpoch raised = new GroupEpoch(next, now.metadataHash(), now.validTopologyEpoch(), now.configs());
            turn.persist(EmptySince.stamp(StreamsRecords.epoch(group.groupId(), raised), group, turn));
            turn.followUp(new StreamsKind.Changed(group.groupId()));
        }
    }

    /**
     * Returns the group's metadata as it should be now: the current topics hash, topology epoch and settings, with the
     * unchanged group epoch. If it differs from the stored metadata, the epoch must be bumped.
     */
    private GroupEpoch current(StreamsGroup group) {
        Topology topology = group.topology().orElse(NO_TOPOLOGY);
        Planned planned = planned(group);
        SortedMap<String, String> configs = new TreeMap<>();
        configs.put(STANDBYS, Integer.toString(rules.standbys(topics.groupConfigs(group.groupId()))));
        return new GroupEpoch(
                group.epoch(),
                planned.topicsHash(),
                planned.plan().isReady() ? topology.epoch() : NO_TOPOLOGY.epoch(),
                configs);
    }

    /**
     * Returns the time until the next target assignment may be computed. That is at the end of the initial
     * rebalance delay if the group has been empty since the last assignment, and otherwise of the assignment
     * interval. If the last assignment's time is in the future, a previous coordinator had a fast clock, and the
     * interval is not applied.
     */
    private long delayMs(StreamsGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        OptionalLong firstMs = group.soft().firstAssignmentMs();
        if (firstMs.isPresent()) {
            return firstMs.getAsLong() - turn.steadyMs();
        }
        long ageMs = turn.nowMs() - group.targetMs();
        return ageMs < 0 ? 0 : rules.assignmentIntervalMs(topics.groupConfigs(group.groupId())) - ageMs;
    }

    /** Returns true if the target assignment is outdated and the next one is not yet due. */
    boolean delaysAssignment(StreamsGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        return group.epoch() > group.targetEpoch() && delayMs(group, turn) > 0;
    }

    /** Computes the target assignment of the current group epoch if it is due, and writes the changes. */
    void retarget(StreamsGroup group, TopicPlan plan, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (!plan.isReady() || group.epoch() <= group.targetEpoch() || delaysAssignment(group, turn)) {
            return;
        }
        Topology topology = group.topology().orElse(NO_TOPOLOGY);
        Map<TaskId, Boolean> tasks = new HashMap<>();
        for (Subtopology subtopology : topology.subtopologies()) {
            for (int partition = 0; partition < plan.tasks().getOrDefault(subtopology.id(), 0); partition++) {
                tasks.put(new TaskId(subtopology.id(), partition), subtopology.hasState());
            }
        }
        List<TaskAssignor.Candidate> candidates = candidates(group);
        int standbys = rules.standbys(topics.groupConfigs(group.groupId()));
        NavigableMap<String, NavigableMap<TaskId, TaskRole>> assigned =
                TaskAssignor.assign(candidates, tasks, standbys);
        warmups(group, candidates)
                .hold(
                        assigned,
                        tasks.keySet().stream().filter(tasks::get).sorted().toList());
        for (StreamsMember member : group.members()) {
            NavigableMap<TaskId, TaskRole> target = assigned.getOrDefault(member.memberId(), new TreeMap<>());
            if (!target.equals(group.target(member.memberId()))) {
                turn.persist(StreamsRecords.target(group.groupId(), member.memberId(), target));
            }
        }
        group.soft().onAssigned();
        turn.persist(StreamsRecords.targetEpoch(group.groupId(), group.epoch(), turn.nowMs()));
        turn.followUp(new StreamsKind.Changed(group.groupId()));
    }

    /** Returns the members that can be assigned tasks: those that run the group's current topology epoch. */
    private static List<TaskAssignor.Candidate> candidates(StreamsGroup group) {
        int topologyEpoch = group.topology().orElse(NO_TOPOLOGY).epoch();
        return group.members().stream()
                .filter(member -> member.metadata().topologyEpoch() == topologyEpoch)
                .map(member -> new TaskAssignor.Candidate(
                        member.memberId(), member.metadata().processId(), group.target(member.memberId())))
                .toList();
    }

    private Warmups warmups(StreamsGroup group, List<TaskAssignor.Candidate> candidates) {
        return new Warmups(candidates, group.soft().offsets(), rules.warmup());
    }

    /** Moves the member one step towards its target assignment. */
    TaskAssignment reconcile(
            StreamsGroup group, String memberId, TaskReconciler.Report report, Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsMember member = Objects.requireNonNull(group.member(memberId));
        TaskAssignment now = member.assignment();
        TaskReconciler.Goal goal = new TaskReconciler.Goal(
                Math.max(FIRST_EPOCH - 1, group.targetEpoch()),
                group.target(memberId),
                (task, role) -> group.isFree(task, role, member));
        TaskAssignment next = TaskReconciler.step(now, goal, report);
        if (next.equals(now)) {
            return now;
        }
        turn.persist(StreamsRecords.assignment(group.groupId(), memberId, next));
        turn.followUp(new StreamsKind.Changed(group.groupId()));
        if (next.state() == TaskAssignment.State.UNREVOKED_TASKS) {
            awaitRevocation(group, member, turn);
        } else {
            turn.cancelTimer(new StreamsTimer.Revocation(group.groupId(), memberId));
        }
        return next;
    }

    /** Keeps the tasks of a static member that leaves temporarily. */
    void park(StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.persist(StreamsRecords.assignment(
                group.groupId(), member.memberId(), member.assignment().parked()));
        turn.followUp(new StreamsKind.Changed(group.groupId()));
        turn.cancelTimer(new StreamsTimer.Revocation(group.groupId(), member.memberId()));
    }

    /** Removes a member and bumps the group epoch, so that the other members get new assignments. */
    void remove(StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsRecords.memberGone(group.groupId(), member.memberId()).forEach(turn::persist);
        StreamsTimer.cancelAll(group.groupId(), member.memberId(), turn);
        raiseEpoch(group, true, turn);
    }

    /** Starts a member's timers as if it had just sent a heartbeat. */
    void startTimers(StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        keepAlive(group, member.memberId(), turn);
        if (member.assignment().state() == TaskAssignment.State.UNREVOKED_TASKS
                && member.assignment().memberEpoch() != LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
            awaitRevocation(group, member, turn);
        }
    }

    /** Restarts the member's session timer. */
    void keepAlive(StreamsGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.setTimer(new StreamsTimer.Session(group.groupId(), memberId), sessionTimeoutMs(group));
    }

    /**
     * Removes the member unless it sends a heartbeat within {@code ms}, or within the session timeout if that is
     * shorter.
     */
    void expectWithin(StreamsGroup group, StreamsMember member, long ms, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.setTimer(
                new StreamsTimer.Session(group.groupId(), member.memberId()), Math.min(ms, sessionTimeoutMs(group)));
    }

    private int sessionTimeoutMs(StreamsGroup group) {
        return rules.sessionTimeoutMs(topics.groupConfigs(group.groupId()));
    }

    private static void awaitRevocation(
            StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        int timeoutMs = member.metadata().rebalanceTimeoutMs();
        turn.setTimer(
                new StreamsTimer.Revocation(group.groupId(), member.memberId()),
                (timeoutMs < 0 ? DEFAULT_REBALANCE_TIMEOUT_MS : timeoutMs));
    }

    /**
     * Returns the heartbeat interval. Only heartbeats advance a rebalance, so the interval is shorter during one. If a
     * new assignment is pending, it is the time until that is due. Otherwise it is half the age of the target
     * assignment, as in consumer groups. The result is rounded to a few values, because clients log each change.
     */
    int intervalMs(StreamsGroup group, TopicPlan plan, Turn<GroupAnswer, GroupFollowUp> turn) {
        int normalMs = rules.heartbeatIntervalMs(topics.groupConfigs(group.groupId()));
        if (!plan.isReady()) {
            return normalMs;
        }
        long minMs = Math.max(MIN_INTERVAL_MS, (long) MIN_INTERVAL_MS_PER_MEMBER * group.size());
        long soonMs = group.epoch() > group.targetEpoch()
                ? delayMs(group, turn)
                : Math.abs(turn.nowMs() - group.targetMs()) / 2;
        long stepMs = minMs;
        while (stepMs * 2 <= soonMs) {
            stepMs *= 2;
        }
        return Math.toIntExact(Math.min(normalMs, stepMs));
    }
}
