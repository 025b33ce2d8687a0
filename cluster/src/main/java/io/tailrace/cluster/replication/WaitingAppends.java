// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A queue of appends that wait until an offset is reached, sorted by their end offsets.
 *
 * @param <T> the host's handle for an append
 */
final class WaitingAppends<T> {

    private record Waiting<T>(T ticket, long endOffset) {}

    /** Null while empty, to save heap: each partition has two of these queues, and most are empty. */
    private @Nullable ArrayDeque<Waiting<T>> queue;

    void add(T ticket, long endOffset) {
        Waiting<T> waiting = new Waiting<>(ticket, endOffset);
        ArrayDeque<Waiting<T>> all = queue;
        if (all == null) {
            all = new ArrayDeque<>();
            queue = all;
        }
        if (all.isEmpty() || all.getLast().endOffset <= endOffset) {
            all.addLast(waiting);
        } else {
            insertInOrder(all, waiting); // the retry of an earlier batch can end before the last queued append
        }
    }

    /** Removes the appends that end at or below {@code endOffset}, and passes them to {@code action} in order. */
    void passed(long endOffset, Consumer<T> action) {
        ArrayDeque<Waiting<T>> all = queue;
        if (all == null) {
            return;
        }
        while (!all.isEmpty() && all.getFirst().endOffset <= endOffset) {
            action.accept(all.removeFirst().ticket);
        }
        forgetIfEmpty(all);
    }

    /** Removes the appends that end above {@code logEndOffset}, and passes them to {@code action}, last first. */
    void lost(long logEndOffset, Consumer<T> action) {
        ArrayDeque<Waiting<T>> all = queue;
        if (all == null) {
            return;
        }
        while (!all.isEmpty() && all.getLast().endOffset > logEndOffset) {
            action.accept(all.removeLast().ticket);
        }
        forgetIfEmpty(all);
    }

    /** Removes all appends, and passes them to {@code action} in order. */
    void all(Consumer<T> action) {
        passed(Long.MAX_VALUE, action);
    }

    /** Removes one append. Returns true if it was waiting. */
    boolean remove(T ticket) {
        ArrayDeque<Waiting<T>> all = queue;
        return all != null && all.removeIf(waiting -> waiting.ticket.equals(ticket));
    }

    boolean isEmpty() {
        return queue == null || queue.isEmpty();
    }

    /** Returns true if no waiting append ends at or below {@code offset}. */
    boolean allEndAbove(long offset) {
        return queue == null || queue.isEmpty() || queue.getFirst().endOffset > offset;
    }

    private void forgetIfEmpty(ArrayDeque<Waiting<T>> all) {
        if (all.isEmpty()) {
            queue = null;
        }
    }

    private static <T> void insertInOrder(ArrayDeque<Waiting<T>> queue, Waiting<T> late) {
        List<Waiting<T>> behind = new ArrayList<>();
        for (Iterator<Waiting<T>> all = queue.descendingIterator(); all.hasNext(); ) {
            Waiting<T> waiting = all.next();
            if (waiting.endOffset <= late.endOffset) {
                break;
            }
            behind.add(waiting);
        }
        behind.forEach(waiting -> queue.removeLast());
        queue.addLast(late);
        for (int i = behind.size() - 1; i >= 0; i--) {
            queue.addLast(behind.get(i));
        }
    }
}
