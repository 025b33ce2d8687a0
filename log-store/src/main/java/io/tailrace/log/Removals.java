// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * Obsolete files and directories, and when they may be deleted ({@code file.delete.delay.ms}). The list is not saved: a start
 * finds them again.
 */
final class Removals {

    /** @param order the insertion order, so that a directory is deleted after its files */
    private record Removal(Path path, long dueMs, long order) {}

    private final PriorityQueue<Removal> waiting =
            new PriorityQueue<>(Comparator.comparingLong(Removal::dueMs).thenComparingLong(Removal::order));
    private long added;

    void add(Path path, long dueMs) {
        waiting.add(new Removal(path, dueMs, added++));
    }

    /** Makes the files of one log due now. Readers that have opened them are not affected. */
    void skipDelay(Path logDirectory, long nowMs) {
        List<Removal> delayed = waiting.stream()
                .filter(it ->
                        it.dueMs() > nowMs && logDirectory.equals(it.path().getParent()))
                .toList();
        if (!delayed.isEmpty()) {
            waiting.removeAll(Set.copyOf(delayed));
            delayed.forEach(it -> waiting.add(new Removal(it.path(), nowMs, it.order())));
        }
    }

    /** Removes and returns the path that is due first. */
    Path take() {
        return waiting.remove().path();
    }

    boolean hasDue(long nowMs) {
        Removal first = waiting.peek();
        return first != null && first.dueMs() <= nowMs;
    }
}
