// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * The queue of obsolete files and directories, each with the time from which it may be deleted
 * ({@code file.delete.delay.ms}). The queue is not persisted, because the next start recognizes such files by their
 * names.
 */
final class Removals {

    /**
     * A path that may be deleted from {@code dueMs} on.
     *
     * @param order the insertion order, so that a directory is deleted after its files
     */
    private record Removal(Path path, long dueMs, long order) {}

    private final PriorityQueue<Removal> waiting =
            new PriorityQueue<>(Comparator.comparingLong(Removal::dueMs).thenComparingLong(Removal::order));
    private long added;

    void add(Path path, long dueMs) {
        waiting.add(new Removal(path, dueMs, added++));
    }

    /**
     * Cancels the deletion delay for the obsolete files in one log's directory. Readers that have these files open are
     * not affected.
     */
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
