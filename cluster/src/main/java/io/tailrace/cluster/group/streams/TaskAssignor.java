// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns active and standby tasks, like Kafka's {@code sticky} assignor. Equal input gives equal output.
 *
 * <ul>
 *   <li>Each task is active on one member. The members' numbers of active tasks differ by at most one.
 *   <li>An active task goes to its former owner, else to a process that has its state, else to the least loaded member.
 *   <li>Each standby goes to a different process: its former one if that has room, else that of the least loaded
 *       member.
 * </ul>
 *
 * <p>Subtopologies are spread over the members: former tasks are kept in partition order, and new tasks are dealt out
 * in subtopology order.
 */
final class TaskAssignor {

    static final String NAME = "sticky";

    private static final Comparator<TaskId> PARTITION_BY_PARTITION =
            Comparator.comparingInt(TaskId::partition).thenComparing(TaskId::subtopology);

    /**
     * A member as the assignor sees it.
     *
     * @param current its previous target assignment
     */
    record Candidate(String memberId, String processId, Map<TaskId, TaskRole> current) {}

    private final List<Candidate> members;
    private final int standbys;
    private final NavigableMap<String, NavigableMap<TaskId, TaskRole>> assigned = new TreeMap<>();
    private final Map<String, Candidate> byId = new HashMap<>();
    private final Map<String, Integer> membersByProcess = new HashMap<>();
    private final Map<String, Integer> tasksByProcess = new HashMap<>();
    private final Map<TaskId, List<Candidate>> formerOwners = new HashMap<>();
    private final Map<TaskId, List<Candidate>> formerCopies = new HashMap<>();
    private final Map<TaskId, Set<String>> processesWith = new HashMap<>();

    private TaskAssignor(List<Candidate> members, int standbys) {
        this.members = members;
        this.standbys = standbys;
        for (Candidate member : members) {
            assigned.put(member.memberId(), new TreeMap<>());
            byId.put(member.memberId(), member);
            membersByProcess.merge(member.processId(), 1, Integer::sum);
            member.current().forEach((task, role) -> (role == TaskRole.ACTIVE ? formerOwners : formerCopies)
                    .computeIfAbsent(task, first -> new ArrayList<>())
                    .add(member));
        }
    }

    /**
     * Makes an assignment.
     *
     * @param members sorted by member id, each once
     * @param tasks all of them, with whether the task has state to copy
     * @param standbys copies of the state of each such task, as far as there are processes for them
     * @return by member id, one entry for each member
     */
    static NavigableMap<String, NavigableMap<TaskId, TaskRole>> assign(
            List<Candidate> members, Map<TaskId, Boolean> tasks, int standbys) {
        TaskAssignor assignor = new TaskAssignor(members, standbys);
        if (!members.isEmpty()) {
            List<TaskId> inOrder = new ArrayList<>(tasks.keySet());
            inOrder.sort(PARTITION_BY_PARTITION);
            assignor.assignActive(inOrder);
            assignor.assignCopies(inOrder.stream().filter(tasks::get).toList());
        }
        return assignor.assigned;
    }

    private void assignActive(List<TaskId> tasks) {
        int least = tasks.size() / members.size();
        int more = tasks.size() % members.size();
        List<TaskId> open = new ArrayList<>();
        for (TaskId task : tasks) {
            Candidate owner = first(formerOwners.get(task));
            int has = owner == null ? 0 : load(owner);
            if (owner != null && (has < least || (has == least && more > 0))) {
                more -= has == least ? 1 : 0;
                give(task, TaskRole.ACTIVE, owner);
            } else {
                open.add(task);
            }
        }
        // First place the tasks whose state some process already has on disk. Otherwise other tasks could use up the
        // capacity of that process's members.
        List<TaskId> rest = new ArrayList<>();
        for (TaskId task : open) {
            Candidate next = leastLoaded(keepersOf(task), more > 0 ? least + 1 : least);
            if (next == null) {
                rest.add(task);
            } else {
                more -= load(next) == least ? 1 : 0;
                give(task, TaskRole.ACTIVE, next);
            }
        }
        rest.sort(Comparator.naturalOrder());
        for (TaskId task : rest) {
            // Every member gets {@code least} tasks. The {@code more} tasks that remain go to different members, one
            // each.
            Candidate next = leastLoaded(members, more > 0 ? least + 1 : least);
            if (next == null) {
                throw new IllegalStateException("there are more tasks than room for them");
            }
            more -= load(next) == least ? 1 : 0;
            give(task, TaskRole.ACTIVE, next);
        }
    }

    /** Returns the members of the processes that have the task's state on disk. */
    private List<Candidate> keepersOf(TaskId task) {
        Set<String> processes = new HashSet<>();
        formerOwners.getOrDefault(task, List.of()).forEach(member -> processes.add(member.processId()));
        formerCopies.getOrDefault(task, List.of()).forEach(member -> processes.add(member.processId()));
        return processes.isEmpty()
                ? List.of()
                : members.stream()
                        .filter(member -> processes.contains(member.processId()))
                        .toList();
    }

    private void assignCopies(List<TaskId> tasks) {
        int copies = Math.min(standbys, membersByProcess.size() - 1);
        if (copies <= 0) {
            return;
        }
        int all = tasks.size() * copies
                + tasksByProcess.values().stream().mapToInt(count -> count).sum();
        int fair = (all + members.size() - 1) / members.size();
        Map<TaskId, Integer> open = new HashMap<>();
        for (TaskId task : tasks) {
            int left = copies;
            for (Candidate former : formerCopies.getOrDefault(task, List.of())) {
                if (left > 0 && load(former) < fair && !has(former.processId(), task)) {
                    give(task, TaskRole.STANDBY, former);
                    left--;
                }
            }
            open.put(task, left);
        }
        for (TaskId task : tasks.stream().sorted().toList()) {
            for (int left = open.getOrDefault(task, 0); left > 0; left--) {
                List<Candidate> others = members.stream()
                        .filter(member -> !has(member.processId(), task))
                        .toList();
                Candidate next = leastLoaded(
                        keepersOf(task).stream().filter(others::contains).toList(), fair);
                next = next == null ? leastLoaded(others, Integer.MAX_VALUE) : next;
                if (next != null) {
                    give(task, TaskRole.STANDBY, next);
                }
            }
        }
    }

    /**
     * Returns the member with the fewest tasks below the limit. Ties go to the least loaded process, then to the lowest
     * member id.
     */
    private @Nullable Candidate leastLoaded(List<Candidate> among, int limit) {
        return among.stream()
                .filter(member -> load(member) < limit)
                .min(Comparator.comparingInt(this::load)
                        .thenComparingDouble(this::loadOfProcess)
                        .thenComparing(Candidate::memberId))
                .orElse(null);
    }

    private int load(Candidate member) {
        return assigned.getOrDefault(member.memberId(), new TreeMap<>()).size();
    }

    private double loadOfProcess(Candidate member) {
        return (double) tasksByProcess.getOrDefault(member.processId(), 0)
                / membersByProcess.getOrDefault(member.processId(), 1);
    }

    private boolean has(String processId, TaskId task) {
        return processesWith.getOrDefault(task, Set.of()).contains(processId);
    }

    private void give(TaskId task, TaskRole role, Candidate member) {
        assigned.computeIfAbsent(member.memberId(), first -> new TreeMap<>()).put(task, role);
        tasksByProcess.merge(member.processId(), 1, Integer::sum);
        processesWith.computeIfAbsent(task, first -> new HashSet<>()).add(member.processId());
    }

    private static @Nullable Candidate first(@Nullable List<Candidate> members) {
        return members == null ? null : members.get(0);
    }
}
