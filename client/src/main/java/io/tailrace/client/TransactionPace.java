// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The time limits of a {@link TransactedRun}'s transactions, and the number of tasks that may queue for one key. Pure.
 */
final class TransactionPace {

    private static final long MAX_FILL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MIN_STALL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int MAX_LANE_DEPTH = 4_096;

    private final long timeoutNanos;
    private long slowestCallNanos;
    private int laneDepth = 2;

    /** @param timeout after which the producer aborts a transaction */
    TransactionPace(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    Duration timeout() {
        return Duration.ofNanos(timeoutNanos);
    }

    /** Returns how long a transaction accepts new work. */
    long fillNanos() {
        return Math.min(MAX_FILL_NANOS, timeoutNanos / 8);
    }

    /**
     * Returns how long a transaction may wait for unfinished work without progress. It is then aborted, so that the
     * other partitions can commit.
     */
    long stallNanos() {
        return Math.min(timeoutNanos / 2, Math.max(MIN_STALL_NANOS, 2 * slowestCallNanos));
    }

    /**
     * Returns how many tasks may queue for one key or partition. The limit keeps transactions short, because one cannot
     * commit before all tasks that precede its last write are done.
     */
    int laneDepth() {
        return laneDepth;
    }

    void callSucceeded(long nanos) {
        slowestCallNanos = Math.max(slowestCallNanos, nanos);
    }

    /**
     * Adjusts how many tasks may queue for one key: halves the number after a long transaction, and doubles it after a
     * short one that has reached the limit.
     */
    void transactionEnded(long nanos, boolean hasHitLaneDepth) {
        long target = Math.min(timeoutNanos / 2, Math.max(2 * fillNanos(), 3 * slowestCallNanos));
        if (nanos > target) {
            laneDepth = Math.max(1, laneDepth / 2);
        } else if (hasHitLaneDepth && nanos < target / 4 * 3) {
            laneDepth = Math.min(MAX_LANE_DEPTH, 2 * laneDepth);
        }
        slowestCallNanos -= slowestCallNanos / 8;
    }
}
