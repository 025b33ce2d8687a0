// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import io.tailrace.cluster.coordinator.Turn;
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
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How a streams group moves:
 *
 * <pre>
 *   1 the member is added or changed, and brings the topology           records 19, 23
 *   2 members, topology, topics or settings changed: next group epoch   record 17
 *   3 all topics are there, the group epoch is ahead of the target's,
 *     and it is time for another assignment: assign anew                records 21, 20
 *   4 the member is not where the target wants it: one step towards it  record 22
 * </pre>
 *
 * <p>Records apply as they are written, so each step decides on what the one before has made. The group moves by its members' heartbeats
 * alone.
 */
record StreamsRebalance(StreamsRules rules, GroupTable groups, TopicCounts topics) {

    /** A member that comes before the first assignment is in epoch 1; so the first assignment has another. */
    private static final int FIRST_EPOCH = 2;

    private static final Topology NO_TOPOLOGY = new Topology(-1, List.of());

    private static final String STANDBYS = "num.standby.replicas";
    /** For members of another broker that recorded none: the default of {@code max.poll.interval.ms}. */
    private static final int DEFAULT_REBALANCE_TIMEOUT_MS = 300_000;
    /** The shortest heartbeat interval during a rebalance. */
    private static final int LEAST_INTERVAL_MS = 100;
    /** So that no group, however large, makes more than 500 heartbeats a second. */
    private static final int LEAST_MS_PER_MEMBER = 2;

    /** What the group's topology comes to among the topics that there are now. */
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

    /** A static member came back under a new id, which takes all that the old one had. */
    StreamsMember replace(
            StreamsGroup group, StreamsMember owner, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        String groupId = group.groupId();
        NavigableMap<TaskId, TaskRole> target = group.target(owner.memberId());
        StreamsRecords.memberGone(groupId, owner.memberId()).forEach(turn::persist);
        StreamsTimer.cancelAll(groupId, owner.memberId(), turn);
        turn.persist(StreamsRecords.member(groupId, memberId, owner.traits()));
        turn.persist(StreamsRecords.target(groupId, memberId, target));
        turn.persist(
                StreamsRecords.assignment(groupId, memberId, owner.assignment().taken()));
        turn.followUp(new StreamsKind.Changed(groupId));
        return Objects.requireNonNull(group.member(memberId));
    }

    /**
     * Steps 1 and 2.
     *
     * @param before the member as it was; null if it is new, and the group may be, too
     */
    StreamsGroup refresh(Heartbeat beat, @Nullable StreamsMember before, Turn<GroupAnswer, GroupFollowUp> turn) {
        String groupId = beat.groupId();
        MemberTraits former = before == null ? MemberTraits.NONE : before.traits();
        MemberTraits next = former.updated(beat);
        boolean changed = before == null || !next.equals(former);
        if (changed) {
            turn.persist(StreamsRecords.member(groupId, beat.memberId(), next));
            turn.followUp(new StreamsKind.Changed(groupId));
        }
        StreamsGroup group = groups.find(groupId, StreamsGroup.class).orElseThrow();
        if (before == null && group.size() == 1) {
            group.soft().begin(turn.nowMs() + rules.initialDelayMs(topics.groupConfigs(groupId)));
        }
        Topology reported = beat.topology();
        if (reported != null && brings(reported, group)) {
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

    /** Whether this topology becomes the group's: the checks let no other one in, but for one that is behind. */
    private static boolean brings(Topology reported, StreamsGroup group) {
        return group.topology()
                .map(known -> !known.equals(reported) && (reported.epoch() >= known.epoch() || group.size() == 1))
                .orElse(true);
    }

    /** The next group epoch, if anything is different from the last. */
    private void raiseEpoch(StreamsGroup group, boolean changed, Turn<GroupAnswer, GroupFollowUp> turn) {
        GroupEpoch last = group.groupEpoch();
        GroupEpoch now = current(group);
        if (changed || !now.equals(last)) {
            int next = Math.max(FIRST_EPOCH, last.epoch() + 1);
            turn.persist(StreamsRecords.epoch(
                    group.groupId(),
                    new GroupEpoch(next, now.metadataHash(), now.validTopologyEpoch(), now.configs())));
            turn.followUp(new StreamsKind.Changed(group.groupId()));
        }
    }

    /** What the next group epoch would say, with the number of this one. */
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
     * When the group may have its next target assignment: after the assignment interval, or after the initial delay if the group was empty
     * since the last one. An assignment with a time in the future was made by a node whose clock is fast, and does not count.
     */
    private long dueMs(StreamsGroup group, long nowMs) {
        long firstMs = group.soft().firstAssignmentMs();
        return group.targetMs() < firstMs || group.targetMs() > nowMs
                ? firstMs
                : group.targetMs() + rules.assignmentIntervalMs(topics.groupConfigs(group.groupId()));
    }

    /** Whether the members have to wait for their next assignment. What they have until then is not what the group's epoch asks for. */
    boolean delaysAssignment(StreamsGroup group, long nowMs) {
        return group.epoch() > group.targetEpoch() && nowMs < dueMs(group, nowMs);
    }

    /** Step 3: makes the target assignment of the current group epoch, if it is due; only what changed is written. */
    void retarget(StreamsGroup group, TopicPlan plan, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (!plan.isReady() || group.epoch() <= group.targetEpoch() || delaysAssignment(group, turn.nowMs())) {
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
        turn.persist(StreamsRecords.targetEpoch(group.groupId(), group.epoch(), turn.nowMs()));
        turn.followUp(new StreamsKind.Changed(group.groupId()));
    }

    /** The members that have the group's topology. */
    private static List<TaskAssignor.Candidate> candidates(StreamsGroup group) {
        int topologyEpoch = group.topology().orElse(NO_TOPOLOGY).epoch();
        return group.members().stream()
                .filter(member -> member.traits().topologyEpoch() == topologyEpoch)
                .map(member -> new TaskAssignor.Candidate(
                        member.memberId(), member.traits().processId(), group.target(member.memberId())))
                .toList();
    }

    private Warmups warmups(StreamsGroup group, List<TaskAssignor.Candidate> candidates) {
        return new Warmups(candidates, group.soft().offsets(), rules.warmup());
    }

    /** Step 4. */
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

    /** A static member leaves for a while: what it had waits for it. */
    void park(StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.persist(StreamsRecords.assignment(
                group.groupId(), member.memberId(), member.assignment().parked()));
        turn.followUp(new StreamsKind.Changed(group.groupId()));
        turn.cancelTimer(new StreamsTimer.Revocation(group.groupId(), member.memberId()));
    }

    /** Takes a member out; the others learn of it by the next group epoch. */
    void remove(StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsRecords.memberGone(group.groupId(), member.memberId()).forEach(turn::persist);
        StreamsTimer.cancelAll(group.groupId(), member.memberId(), turn);
        raiseEpoch(group, true, turn);
    }

    /** Sets a member's timers as if it had just reported. */
    void arm(StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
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

    /** Takes the member out unless it reports within this time, or that of its session if that is less. */
    void expectWithin(StreamsGroup group, StreamsMember member, long ms, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.setTimer(
                new StreamsTimer.Session(group.groupId(), member.memberId()), Math.min(ms, sessionTimeoutMs(group)));
    }

    private int sessionTimeoutMs(StreamsGroup group) {
        return rules.sessionTimeoutMs(topics.groupConfigs(group.groupId()));
    }

    private static void awaitRevocation(
            StreamsGroup group, StreamsMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        int timeoutMs = member.traits().rebalanceTimeoutMs();
        turn.setTimer(
                new StreamsTimer.Revocation(group.groupId(), member.memberId()),
                (timeoutMs < 0 ? DEFAULT_REBALANCE_TIMEOUT_MS : timeoutMs));
    }

    /**
     * How soon a member is asked to report again. A group moves by heartbeats alone, so while it does they come sooner: half of the time since
     * the target assignment was made, as in consumer groups; and when it waits for its next assignment, when that is due. Only a few different
     * values are used, because clients log each change.
     */
    int intervalMs(StreamsGroup group, TopicPlan plan, long nowMs) {
        int normalMs = rules.heartbeatIntervalMs(topics.groupConfigs(group.groupId()));
        if (!plan.isReady()) {
            return normalMs;
        }
        long leastMs = Math.max(LEAST_INTERVAL_MS, (long) LEAST_MS_PER_MEMBER * group.size());
        long soonMs = group.epoch() > group.targetEpoch()
                ? dueMs(group, nowMs) - nowMs
                : Math.abs(nowMs - group.targetMs()) / 2;
        long stepMs = leastMs;
        while (stepMs * 2 <= soonMs) {
            stepMs *= 2;
        }
        return Math.toIntExact(Math.min(normalMs, stepMs));
    }
}
