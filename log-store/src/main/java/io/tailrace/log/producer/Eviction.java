// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import java.util.stream.LongStream;

/**
 * Selects the producers that have been idle longest, across one or more logs, for eviction. Each log then calls
 * {@link #takes} once for each of its producers.
 */
public final class Eviction {

    private final int count;
    private final long cutoffMs;

    /** How many of the producers whose last write was exactly at the cutoff time remain to be evicted. */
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

    /** Returns the cutoff time: the last write of the most recently active producer that is evicted. */
    public long cutoffMs() {
        return cutoffMs;
    }

    boolean takes(long lastWriteMs) {
        return lastWriteMs < cutoffMs || (lastWriteMs == cutoffMs && tiesLeft-- > 0);
    }
}
