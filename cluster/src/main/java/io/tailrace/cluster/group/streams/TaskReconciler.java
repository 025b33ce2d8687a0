// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Takes one member one step from the tasks that it has towards the target assignment.
 *
 * <pre>
 *   something to give back                     STABLE, UNRELEASED -> UNREVOKED    same epoch; the rest stays assigned
 *   member confirms (has none of it any more)  UNREVOKED -> as below              epoch of the target
 *   all of the rest of the target is free      -> STABLE                          epoch of the target, gets all
 *   some of it is still with others            -> UNRELEASED                      epoch of the target, gets what is free
 * </pre>
 *
 * <p>Two guarantees follow. A task has at most one member that runs it, and a process has a task at most once, as the state of a task is one
 * directory. And an epoch begins for a member only when it has given back what that epoch does not let it have.
 *
 * <p>A copy of a task's state becomes the task itself without being given back. Until the task is free its copy stays with the member, so
 * that the state keeps up. A member that runs a task and shall keep a copy of it gives the task back first.
 */
final class TaskReconciler {

    /**
     * What a member is to be brought to.
     *
     * @param epoch of the target assignment
     * @param free whether the member could have a task in a role at once
     */
    record Goal(int epoch, Map<TaskId, TaskRole> tasks, BiPredicate<TaskId, TaskRole> free) {}

    /**
     * What a member says of itself.
     *
     * @param owned the tasks that it has; null if it says nothing, so that it is taken to have what it was given
     * @param joins whether it joins, and so has no tasks
     */
    record Report(@Nullable Map<TaskId, TaskRole> owned, boolean joins) {

        /**
         * Whether the member has revoked these tasks, and has the rest of its assignment. A member that does not report
         * a task that it keeps has not taken it over yet, and may still take over more.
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

    /** The next step; the same object if there is nothing to do yet. */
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

    /** A member that waits without news must not write a record with each heartbeat, nor forget its previous epoch. */
    private static TaskAssignment unlessSame(TaskAssignment now, TaskAssignment next) {
        boolean same = now.memberEpoch() == next.memberEpoch()
                && now.state() == next.state()
                && now.assigned().equals(next.assigned())
                && now.revoking().equals(next.revoking());
        return same ? now : next;
    }
}
