// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

/**
 * Makes background reads pause while the node is syncing writes. On a volume with an I/O rate limit, the reads would
 * otherwise use up the budget that the syncs need.
 *
 * @param metrics reports whether producers write to this node
 */
public record SyncPriority(LogMetrics metrics) {

    /**
     * Only a read step that takes longer than this is followed by a pause. A faster step came from the page cache, or
     * from a disk that is far from its limit.
     */
    private static final long SLOW_STEP_NANOS = 1_000_000;

    /** After a slow background read, the reader pauses for the duration of that read divided by this number. */
    private static final int PAUSE_DIVISOR = 4;

    private static final long MAX_PAUSE_NANOS = 50_000_000;

    /**
     * Returns how long a background reader must pause after a read that took {@code stepNanos}, to leave the disk to
     * the syncs. Thread-safe.
     */
    public long pauseNanos(long stepNanos) {
        return stepNanos > SLOW_STEP_NANOS && metrics.hasRecentSyncs()
                ? Math.min(MAX_PAUSE_NANOS, stepNanos / PAUSE_DIVISOR)
                : 0;
    }

    /**
     * Returns how long a background job must pause after one read. The pause is long enough both for the job's own rate
     * limit and to leave the disk to the syncs.
     */
    public long pauseMs(long stepNanos, long stepBytes, double maxBytesPerSecond) {
        long throttleMs = (long) (1e3 * stepBytes / maxBytesPerSecond - stepNanos / 1e6);
        return Math.max(throttleMs, Math.ceilDiv(pauseNanos(stepNanos), 1_000_000));
    }
}
