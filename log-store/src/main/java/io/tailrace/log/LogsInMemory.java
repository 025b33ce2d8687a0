// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.ArrayDeque;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Decides which logs are unloaded from memory: those unused for {@link #IDLE_MS}, and the least recently used ones
 * above a limit. The limit falls as the number of logs grows, because an unloaded log takes some memory too.
 *
 * <p>It uses the second-chance algorithm: the log at the head of a queue is unloaded, unless it was used since it was
 * queued, in which case it moves to the tail. So using the type of a log needs no bookkeeping here, and a check that
 * unloads nothing takes constant time.
 *
 * @param <L> a log
 */
public final class LogsInMemory<L> {

    /** A log that is unused for this long is unloaded even if there is room for it. */
    static final long IDLE_MS = 300_000;

    private record Entry<L>(L log, long sinceMs) {}

    /** This many unloaded logs take about as much memory as loading one more log does. */
    private static final int UNLOADED_PER_LOADED = 2;

    /** At least 1/4 of the capacity stays available for loaded logs, however many logs are unloaded. */
    private static final int MIN_CAPACITY_DIVISOR = 4;

    /**
     * How far the number of loaded logs may exceed the limit before {@link #isCrowded} asks for an immediate unloading.
     */
    private static final int MAX_OVERSHOOT = 2_000;

    private final int maxCapacity;
    private int capacity;
    private final ToLongFunction<L> usedAtMs;
    private final ArrayDeque<Entry<L>> queue = new ArrayDeque<>();

    /**
     * @param capacity the number of logs that fit in memory if there are no unloaded ones
     * @param usedAtMs returns when a log was last used
     */
    LogsInMemory(int capacity, ToLongFunction<L> usedAtMs) {
        this.maxCapacity = capacity;
        this.capacity = capacity;
        this.usedAtMs = usedAtMs;
    }

    /** Lowers the capacity while other uses need the memory, or raises it again up to the configured one. */
    public void limitTo(int logs) {
        capacity = Math.min(maxCapacity, logs);
    }

    /** Returns how much of the capacity is in use, if there are {@code all} logs, loaded or not. */
    public int weight(int all) {
        return queue.size() + all / UNLOADED_PER_LOADED;
    }

    int size() {
        return queue.size();
    }

    /**
     * Returns the maximum number of loaded logs. Above it, even recently used logs are unloaded.
     *
     * @param all the total number of logs, loaded or not
     */
    int limit(int all) {
        return Math.max(capacity / MIN_CAPACITY_DIVISOR, capacity - all / UNLOADED_PER_LOADED);
    }

    /** Returns true if so many logs are loaded that {@link #sweep} should unload some before more are loaded. */
    boolean isCrowded(int all) {
        int limit = limit(all);
        return queue.size() > limit + Math.min(limit, MAX_OVERSHOOT);
    }

    /** Registers a log that was just loaded. */
    void add(L log, long nowMs) {
        queue.add(new Entry<>(log, nowMs));
    }

    /**
     * Unloads idle logs and logs above the limit.
     *
     * @param all the total number of logs, loaded or not
     * @param unload unloads a log; returns false if the log is busy and should be tried again later
     */
    void sweep(long nowMs, int all, Predicate<L> unload) {
        int limit = limit(all);
        for (int left = queue.size(); left > 0; left--) {
            Entry<L> first = queue.getFirst();
            if (queue.size() <= limit && nowMs - first.sinceMs < IDLE_MS) {
                return;
            }
            queue.removeFirst();
            long used = usedAtMs.applyAsLong(first.log);
            if (used > first.sinceMs) {
                queue.add(new Entry<>(first.log, used));
            } else if (!unload.test(first.log)) {
                queue.add(new Entry<>(first.log, nowMs));
            }
        }
    }
}
