// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.streams.TaskAssignor.Candidate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a task on its current owner until the next owner has copied its state, because restoring a large state would
 * stop the task for hours. The next owner runs a warm-up replica and reports its progress. Only a few warm-ups run at a
 * time.
 *
 * <p>A member that reports no offsets gets its tasks at once.
 */
final class Warmups {

    private record Move(TaskId task, Candidate next) {

        boolean isBegun() {
            return next.current().get(task) == TaskRole.WARMUP;
        }
    }

    private final StreamsGroupSettings.Warmup rules;
    private final Map<String, TaskOffsets> reported;
    private final Map<String, Candidate> members = new HashMap<>();
    private final Map<TaskId, Candidate> runners = new HashMap<>();

    /**
     * @param members the members with their current target assignments
     * @param reported the reported offsets by member id
     */
    Warmups(List<Candidate> members, Map<String, TaskOffsets> reported, StreamsGroupSettings.Warmup rules) {
        this.rules = rules;
        this.reported = reported;
        for (Candidate member : members) {
            this.members.put(member.memberId(), member);
            member.current().forEach((task, role) -> {
                if (role == TaskRole.ACTIVE) {
                    runners.put(task, member);
                }
            });
        }
    }

    /**
     * Changes a new assignment so that tasks stay on their owners while their next owners warm up.
     *
     * @param assignment by member id; changed in place
     * @param withState the stateful tasks
     */
    void hold(NavigableMap<String, NavigableMap<TaskId, TaskRole>> assignment, List<TaskId> withState) {
        Map<TaskId, Candidate> owners = new HashMap<>();
        assignment.forEach((memberId, tasks) -> tasks.forEach((task, role) -> {
            if (role == TaskRole.ACTIVE) {
                owners.put(task, members.get(memberId));
            }
        }));
        List<Move> moves = new ArrayList<>();
        for (TaskId task : withState) {
            Candidate runner = runners.get(task);
            Candidate next = owners.get(task);
            if (runner != null && next != null && waits(new Move(task, next), runner)) {
                moves.add(new Move(task, next));
                stay(assignment, task, runner, next);
            }
        }
        moves.sort((one, other) -> Boolean.compare(other.isBegun(), one.isBegun())); // running warm-ups first
        moves.stream().limit(rules.replicas()).forEach(move -> tasksOf(assignment, move.next())
                .put(move.task(), TaskRole.WARMUP));
    }

    private boolean waits(Move move, Candidate runner) {
        return rules.replicas() > 0
                && !runner.processId().equals(move.next().processId())
                && (move.isBegun() || reported.containsKey(move.next().memberId()))
                && !isReady(move.next(), move.task());
    }

    /**
     * Changes the assignment so that the task stays active on its current owner. The task's other replicas in the
     * owner's process are removed, because a process may have a task only once.
     */
    private void stay(
            NavigableMap<String, NavigableMap<TaskId, TaskRole>> assignment,
            TaskId task,
            Candidate runner,
            Candidate next) {
        for (Candidate member : members.values()) {
            if (member.processId().equals(runner.processId())) {
                tasksOf(assignment, member).remove(task);
            }
        }
        tasksOf(assignment, next).remove(task);
        tasksOf(assignment, runner).put(task, TaskRole.ACTIVE);
    }

    private static NavigableMap<TaskId, TaskRole> tasksOf(
            NavigableMap<String, NavigableMap<TaskId, TaskRole>> assignment, Candidate member) {
        return assignment.computeIfAbsent(member.memberId(), none -> new TreeMap<>());
    }

    /** Returns true if a warm-up replica has caught up. */
    boolean isAnyDone() {
        return members.values().stream().anyMatch(member -> member.current().entrySet().stream()
                .anyMatch(task -> task.getValue() == TaskRole.WARMUP && isReady(member, task.getKey())));
    }

    /**
     * Returns true if the copy of the task's state in the member's process lags behind the changelog by no more than
     * the acceptable recovery lag.
     */
    private boolean isReady(Candidate member, TaskId task) {
        long position = 0;
        long end = -1;
        for (Map.Entry<String, TaskOffsets> report : reported.entrySet()) {
            long its = report.getValue().positions().getOrDefault(task, 0L);
            end = Math.max(end, report.getValue().ends().getOrDefault(task, -1L));
            if (isOfProcess(members.get(report.getKey()), member.processId())) {
                position = Math.max(position, its);
            }
        }
        return end >= 0 && end - position <= rules.acceptableLag();
    }

    private static boolean isOfProcess(@Nullable Candidate member, String processId) {
        return member != null && member.processId().equals(processId);
    }
}
