// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Moves one member one step towards the target assignment.
 *
 * <pre>
 *   something to give back                     STABLE, UNRELEASED -> UNREVOKED    same epoch; the rest stays assigned
 *   member confirms (has none of it any more)  UNREVOKED -> as below              epoch of the target
 *   all of the rest of the target is free      -> STABLE                          epoch of the target, gets all
 *   some of it is still with others            -> UNRELEASED                      epoch of the target, gets what is free
 * </pre>
 *
 * <p>Two guarantees follow. A task has at most one member that runs it, and a process has a task at most once, as the
 * state of a task is one directory. A member enters an epoch only after it has revoked the tasks that it loses in that
 * epoch.
 *
 * <p>A standby or warm-up task becomes active without a revocation. Until the task is free its copy stays with the member, so
 * that the state keeps up. A member that runs a task and shall keep a copy of it gives the task back first.
 */
final class TaskReconciler {

    /**
     * The target that a member converges on.
     *
     * @param epoch the epoch of the target assignment
     * @param free tests whether the member can get a task in a role now
     */
    record Goal(int epoch, Map<TaskId, TaskRole> tasks, BiPredicate<TaskId, TaskRole> free) {}

    /**
     * The state that a member reports in its heartbeat.
     *
     * @param owned its tasks; null if it sent none, in which case it is assumed to own its assignment
     * @param joins true if it joins, and so owns no tasks
     */
    record Report(@Nullable Map<TaskId, TaskRole> owned, boolean joins) {

        /**
         * Returns true if the member reports that it has revoked the tasks that it must revoke, and that it owns all
         * tasks that it keeps. If a kept task is missing from the report, the member is still applying an earlier
         * assignment, and may yet start the revoked tasks.
         */
        private boolean confirms(TaskAssignment now) {
            return joins
                    || (owned != null
                            && now.revoking().entrySet().stream()
                                    .noneMatch(revoked -> revoked.getValue().role() == owned.get(revoked.getKey()))
                            && owned.keySet().containsAll(now.assigned().keySet()));
        }
    }

    private TaskReconciler() {}

    /**
     * Returns the member's next assignment on the way to its target, or {@code now} itself if it cannot advance yet.
     */
    static TaskAssignment step(TaskAssignment now, Goal goal, Report report) {
        return switch (now.state()) {
            case STABLE -> now.memberEpoch() == goal.epoch() ? now : advance(now, goal, report);
            case UNREVOKED_TASKS -> report.confirms(now) ? advance(now, goal, report) : now;
            case UNRELEASED_TASKS, UNKNOWN -> advance(now, goal, report);
        };
    }

    private static TaskAssignment advance(TaskAssignment now, Goal goal, Report report) {
        NavigableMap<TaskId, Grant> kept = new TreeMap<>();
        NavigableMap<TaskId, Grant> excess = new TreeMap<>();
        now.assigned().forEach((task, grant) -> {
            TaskRole wanted = goal.tasks().get(task);
            boolean keeps = wanted == grant.role() || (wanted != null && grant.role() != TaskRole.ACTIVE);
            (keeps ? kept : excess).put(task, grant);
        });
        if (!excess.isEmpty() && !report.joins()) {
            return unlessSame(now, now.moved(now.memberEpoch(), TaskAssignment.State.UNREVOKED_TASKS, kept, excess));
        }
        boolean waits = false;
        for (Map.Entry<TaskId, TaskRole> wanted : goal.tasks().entrySet()) {
            TaskId task = wanted.getKey();
            Grant has = kept.get(task);
            if (has != null && has.role() == wanted.getValue()) {
                continue;
            }
            if (goal.free().test(task, wanted.getValue())) {
                kept.put(task, new Grant(wanted.getValue(), goal.epoch()));
            } else {
                waits = true;
            }
        }
        TaskAssignment.State state = waits ? TaskAssignment.State.UNRELEASED_TASKS : TaskAssignment.State.STABLE;
        return unlessSame(now, now.moved(goal.epoch(), state, kept, Map.of()));
    }

    /**
     * Returns {@code now} if nothing changed, so that a waiting member writes no record and keeps its previous epoch.
     */
    private static TaskAssignment unlessSame(TaskAssignment now, TaskAssignment next) {
        boolean same = now.memberEpoch() == next.memberEpoch()
                && now.state() == next.state()
                && now.assigned().equals(next.assigned())
                && now.revoking().equals(next.revoking());
        return same ? now : next;
    }
}
