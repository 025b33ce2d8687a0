// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import io.tailrace.cluster.machine.RunningClock;
import java.util.Arrays;
import java.util.function.BooleanSupplier;

/**
 * Judges a node's disks by the time that a small, synced write takes. One such probe runs at a time.
 *
 * <p>All times come from a {@link RunningClock}.
 */
public final class DiskLatency {

    /** A disk that responds within this time lets its node work. */
    public static final long HEALTHY_MS = 1_000;

    private static final long PROBE_INTERVAL_MS = 1_000 - Ping.INTERVAL_MS / 2;
    private static final int SAMPLES = 5;

    private final long[] samples = new long[SAMPLES];
    private final long hungMs;
    private final long maxStallMs;
    private int newest;
    private long startedMs = Long.MIN_VALUE / 2;
    private boolean isProbing;
    private boolean isWithdrawn;
    private long checkedMs;
    private long stallMs;
    private long stallSeenMs;

    /** The time for which only this disk was unhealthy. It shrinks again while others are unhealthy too. */
    private long aloneMs;

    public DiskLatency(Timeouts timeouts) {
        hungMs = timeouts.diskMs();
        maxStallMs = timeouts.sharedStallMs();
    }

    /** Returns true if the next probe is due. The caller must then run it, and call {@link #probed}. */
    public boolean startProbe(long nowMs) {
        if (isProbing || nowMs - startedMs < PROBE_INTERVAL_MS) {
            return false;
        }
        isProbing = true;
        startedMs = nowMs;
        return true;
    }

    /** @param durationMs measured on the probing thread, so that a busy event loop does not count as a slow disk */
    public void probed(long durationMs, long nowMs) {
        isProbing = false;
        newest = (newest + 1) % SAMPLES;
        samples[newest] = Math.min(durationMs, nowMs - startedMs); // a pause of the process does not count either
    }

    /** Returns the duration of the last probe, or the age of the running one if that is greater. */
    public long currentMs(long nowMs) {
        return Math.max(samples[newest], runningMs(nowMs));
    }

    private long runningMs(long nowMs) {
        return isProbing ? nowMs - startedMs : 0;
    }

    /** Returns the median duration of the last probes. */
    public long typicalMs() {
        long[] sorted = samples.clone();
        Arrays.sort(sorted);
        return sorted[SAMPLES / 2];
    }

    /**
     * Returns the length of a stall of this disk or of most voters' disks, or 0. The result outlasts the stall by the
     * timeout of a disk, because other disks may recover later.
     *
     * @param majorityMs see {@link VoterReports#majorityDiskMs}
     */
    public long recentStallMs(long majorityMs, long nowMs) {
        long slowestMs = Math.max(currentMs(nowMs), majorityMs);
        if (slowestMs >= stallMs || nowMs - stallSeenMs > hungMs) {
            stallMs = slowestMs;
            stallSeenMs = nowMs;
        }
        return stallMs < HEALTHY_MS ? 0 : Math.min(stallMs, maxStallMs);
    }

    /**
     * Returns true if the node should give up all its roles. It does so when a disk hangs, and returns when the disk is
     * healthy again. A stall that other disks share does not count, so the last disk to recover from it gets the whole timeout.
     *
     * @param canBeReplaced returns true if other nodes with healthy disks can take over
     */
    public boolean shouldWithdraw(BooleanSupplier canBeReplaced, long nowMs) {
        long unhealthyMs = currentMs(nowMs) - HEALTHY_MS;
        long elapsedMs = nowMs - checkedMs;
        checkedMs = nowMs;
        boolean isAlone = unhealthyMs >= 0 && canBeReplaced.getAsBoolean();
        aloneMs = Math.clamp(aloneMs + (isAlone ? elapsedMs : -elapsedMs), 0, Math.max(0, unhealthyMs));
        isWithdrawn = isWithdrawn ? isAlone || runningMs(nowMs) >= hungMs : aloneMs >= hungMs - HEALTHY_MS;
        return isWithdrawn;
    }
}
