// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Schedules items in parallel, but one at a time and in order within each lane, such as a partition or a key. Lanes
 * take turns. Pure.
 */
final class Lanes<L, T> {

    /** An item to process, and the lane to pass to {@link #done} afterwards. */
    record Job<L, T>(L lane, T item) {}

    private final int parallelism;
    private final Map<L, Deque<T>> waiting = new HashMap<>();

    /** The lanes that have a waiting item and no running one. */
    private final Deque<L> ready = new ArrayDeque<>();

    private int running;

    Lanes(int parallelism) {
        this.parallelism = parallelism;
    }

    void add(L lane, T item) {
        Deque<T> queue = waiting.get(lane);
        if (queue == null) {
            queue = new ArrayDeque<>(2);
            waiting.put(lane, queue);
            ready.add(lane);
        }
        queue.add(item);
    }

    /** Returns the next job, or null if no lane is ready or the parallelism is reached. */
    @Nullable
    Job<L, T> next() {
        if (running >= parallelism || ready.isEmpty()) {
            return null;
        }
        L lane = ready.remove();
        running++;
        return new Job<>(lane, waiting.getOrDefault(lane, new ArrayDeque<>()).remove());
    }

    /** Notes that the lane's running item has finished. */
    void done(L lane) {
        running--;
        if (waiting.getOrDefault(lane, new ArrayDeque<>()).isEmpty()) {
            waiting.remove(lane);
        } else {
            ready.add(lane);
        }
    }
}
