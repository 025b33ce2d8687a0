// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Schedules items in parallel, but one at a time and in order within each lane. Lanes take turns. Pure. */
final class Lanes<L, T> {

    /** An item to process, and the lane to pass to {@link #done} afterwards. */
    record Job<L, T>(L lane, T item) {}

    private final int parallel;
    private final Map<L, Deque<T>> waiting = new HashMap<>();

    /** The lanes that have a waiting item and no running one. */
    private final Deque<L> ready = new ArrayDeque<>();

    private int inWork;

    Lanes(int parallel) {
        this.parallel = parallel;
    }

    void add(L lane, T item) {
        Deque<T> line = waiting.get(lane);
        if (line == null) {
            line = new ArrayDeque<>(2);
            waiting.put(lane, line);
            ready.add(lane);
        }
        line.add(item);
    }

    /** Returns the next job, or null if no lane is ready or the parallelism is reached. */
    @Nullable
    Job<L, T> next() {
        if (inWork >= parallel || ready.isEmpty()) {
            return null;
        }
        L lane = ready.remove();
        inWork++;
        return new Job<>(lane, waiting.getOrDefault(lane, new ArrayDeque<>()).remove());
    }

    /** Notes that the lane's running item has finished. */
    void done(L lane) {
        inWork--;
        if (waiting.getOrDefault(lane, new ArrayDeque<>()).isEmpty()) {
            waiting.remove(lane);
        } else {
            ready.add(lane);
        }
    }
}
