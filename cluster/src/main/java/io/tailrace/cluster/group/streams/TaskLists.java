// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** Groups tasks by subtopology, as Kafka's messages and records list them. */
final class TaskLists {

    private TaskLists() {}

    /** Returns the partitions of the tasks in one role, by subtopology. They are sorted if the input is. */
    static NavigableMap<String, List<Integer>> partitions(Map<TaskId, TaskRole> tasks, TaskRole role) {
        NavigableMap<String, List<Integer>> lists = new TreeMap<>();
        tasks.forEach((task, its) -> {
            if (its == role) {
                lists.computeIfAbsent(task.subtopology(), first -> new ArrayList<>())
                        .add(task.partition());
            }
        });
        return lists;
    }

    /** Returns the tasks of one role as message entries, one for each subtopology. */
    static <T> List<T> list(Map<TaskId, TaskRole> tasks, TaskRole role, BiFunction<String, List<Integer>, T> newEntry) {
        List<T> entries = new ArrayList<>();
        partitions(tasks, role)
                .forEach((subtopology, partitions) -> entries.add(newEntry.apply(subtopology, partitions)));
        return entries;
    }
}
