// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import java.util.stream.LongStream;

/** Selects the longest idle producers of one or more logs. Each log offers its producers to {@link #takes} once. */
public final class Eviction {

    private final int count;
    private final long cutoffMs;

    /** How many more of the producers that last wrote exactly at the cutoff are evicted. */
    private int tiesLeft;

    /**
     * @param lastWritesMs when each producer that may be evicted last wrote
     * @param wanted how many to evict; capped at the number of candidates
     */
    public Eviction(LongStream lastWritesMs, long wanted) {
        long[] sorted = lastWritesMs.sorted().toArray();
        count = Math.clamp(wanted, 0, sorted.length);
        cutoffMs = count == 0 ? Long.MIN_VALUE : sorted[count - 1];
        while (tiesLeft < count && sorted[count - 1 - tiesLeft] == cutoffMs) {
            tiesLeft++;
        }
    }

    public int count() {
        return count;
    }

    /** Returns when the most recently active of the evicted producers last wrote. */
    public long cutoffMs() {
        return cutoffMs;
    }

    boolean takes(long lastWriteMs) {
        return lastWriteMs < cutoffMs || (lastWriteMs == cutoffMs && tiesLeft-- > 0);
    }
}
