// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The timers of one partition. The caller supplies the time.
 *
 * <p>Every heartbeat postpones a session timer, which hardly ever fires. Postponing only writes the new deadline and
 * leaves a stale heap entry. When a stale entry comes up, all stale entries before the next real deadline are requeued
 * together. So a heartbeat costs one hash lookup, and thousands of live members cause one wake-up per session timeout.
 */
final class Timers {

    /**
     * The maximum number of postponed timers that one call reinserts into the heap before their old deadline. This many
     * take a few hundred microseconds.
     */
    private static final int MAX_REQUEUES = 1_000;

    private record HeapEntry(long atMs, long sequence, TimerKey key) implements Comparable<HeapEntry> {
        @Override
        public int compareTo(HeapEntry other) {
            int byTime = Long.compare(atMs, other.atMs);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    private static final class Timer {
        long deadlineMs;
        HeapEntry entry;

        Timer(long deadlineMs, HeapEntry entry) {
            this.deadlineMs = deadlineMs;
            this.entry = entry;
        }
    }

    private final Map<TimerKey, Timer> timers = new HashMap<>();
    private final PriorityQueue<HeapEntry> heap = new PriorityQueue<>();
    private long sequence;

    void set(TimerKey key, long deadlineMs) {
        Timer timer = timers.get(key);
        if (timer == null) {
            timers.put(key, new Timer(deadlineMs, enqueue(key, deadlineMs)));
            return;
        }
        timer.deadlineMs = deadlineMs;
        if (deadlineMs < timer.entry.atMs()) {
            timer.entry = enqueue(key, deadlineMs);
        }
    }

    void cancel(TimerKey key) {
        timers.remove(key);
    }

    boolean isSet(TimerKey key) {
        return timers.containsKey(key);
    }

    int size() {
        return timers.size();
    }

    /** Takes the next timer that is due; null if none is. Equal deadlines fire in the order in which they were set. */
    @Nullable
    TimerKey pollDue(long nowMs) {
        int moves = 0;
        for (HeapEntry head = heap.peek(); head != null; head = heap.peek()) {
            Timer timer = timers.get(head.key());
            if (timer != null && timer.entry.sequence() != head.sequence()) {
                timer = null; // superseded by a newer heap entry
            }
            if (timer != null && timer.deadlineMs <= head.atMs()) {
                return head.atMs() > nowMs ? null : fire(head);
            }
            if (head.atMs() > nowMs && moves >= MAX_REQUEUES) {
                return null;
            }
            heap.remove();
            moves++;
            if (timer != null) {
                timer.entry = enqueue(head.key(), timer.deadlineMs);
            }
        }
        return null;
    }

    private TimerKey fire(HeapEntry head) {
        heap.remove();
        timers.remove(head.key());
        return head.key();
    }

    /** Returns the latest time at which to call {@link #pollDue} again, or {@link Long#MAX_VALUE}. */
    long nextWakeMs() {
        HeapEntry head = heap.peek();
        return head == null ? Long.MAX_VALUE : head.atMs();
    }

    private HeapEntry enqueue(TimerKey key, long deadlineMs) {
        HeapEntry entry = new HeapEntry(deadlineMs, sequence++, key);
        heap.add(entry);
        return entry;
    }
}
