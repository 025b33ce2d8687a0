// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits the bytes that a shard has appended and one node has not confirmed yet, as TCP's congestion window does.
 * The limit is the amount that the node confirms within the target delay.
 *
 * <p>A follower that is out of sync has no bytes in flight, because no acknowledgement waits for it. It has a
 * <em>deficit</em> instead, which grows while producers write faster than it catches up.
 */
public final class ReplicaWindow {

    static final long MIN_BYTES = 512 << 10;

    /** The maximum window: four responses to a follower. More would only add delay. */
    static final long MAX_BYTES = 16 << 20;

    /** Small requests may exceed the limit by this much between two confirmations. */
    static final int MAX_BORROWED_BYTES = 128 << 10;

    /** Producers get at most this share of the rate at which a follower catches up. */
    private static final double CATCH_UP_SHARE = 0.7;

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** The unconfirmed records of one partition. */
    private static final class Range {
        long startOffset;
        long endOffset;
        long bytes;
    }

    private final int nodeId;
    private final long targetDelayMs;
    private final Map<Object, Range> unconfirmed = new HashMap<>();

    private long limitBytes = MIN_BYTES;
    private long inFlightBytes;
    private long borrowedBytes;

    /** The time of the last confirmation, or of the append that ended an idle period. */
    private long progressMs;

    // The current sample of the node's rate. Idle time does not count.
    private long sampleMs;
    private long sampleBytes;

    private long deficitBytes;
    private long catchUpMs = NEVER;

    ReplicaWindow(int nodeId, long targetDelayMs) {
        this.nodeId = nodeId;
        this.targetDelayMs = targetDelayMs;
    }

    public int nodeId() {
        return nodeId;
    }

    /** Returns the bytes in flight as a share of the limit. One request can take it above 1. */
    double usage() {
        return (double) inFlightBytes / limitBytes;
    }

    /** Returns how long the node has had bytes in flight without confirming any. */
    long silenceMs(long nowMs) {
        return inFlightBytes == 0 ? 0 : nowMs - progressMs;
    }

    void appended(Object partition, long baseOffset, long endOffset, int bytes, long nowMs) {
        if (inFlightBytes == 0) {
            resize();
            progressMs = nowMs;
        }
        Range range = unconfirmed.computeIfAbsent(partition, first -> new Range());
        if (range.bytes == 0) {
            range.startOffset = baseOffset;
        }
        range.endOffset = endOffset;
        range.bytes += bytes;
        inFlightBytes += bytes;
    }

    /** Releases the bytes below {@code offset}. Within a range they are estimated by offsets, so a range has a fixed size. */
    void confirmed(Object partition, long offset, long nowMs) {
        Range range = unconfirmed.get(partition);
        if (range == null || offset <= range.startOffset) {
            return;
        }
        long bytes = range.bytes;
        if (offset >= range.endOffset) {
            unconfirmed.remove(partition);
        } else {
            bytes = (long) ((double) bytes * (offset - range.startOffset) / (range.endOffset - range.startOffset));
            range.startOffset = offset;
            range.bytes -= bytes;
        }
        // One fetch confirms many partitions at the same time, and a sample must contain all of them.
        if (nowMs != progressMs) {
            resize();
            sampleMs += Math.max(0, nowMs - progressMs);
            progressMs = nowMs;
        }
        sampleBytes += bytes;
        inFlightBytes -= bytes;
        borrowedBytes = 0;
    }

    private void resize() {
        if (sampleMs >= targetDelayMs || sampleBytes >= limitBytes) {
            long withinTarget = sampleBytes * targetDelayMs / Math.max(1, sampleMs);
            // A burst into caches and socket buffers looks fast, so the limit at most doubles.
            limitBytes = Math.clamp((limitBytes + withinTarget) / 2, MIN_BYTES, Math.min(MAX_BYTES, 2 * limitBytes));
            sampleMs = 0;
            sampleBytes = 0;
        }
    }

    void forget(Object partition) {
        Range range = unconfirmed.remove(partition);
        inFlightBytes -= range == null ? 0 : range.bytes;
    }

    void clear() {
        unconfirmed.clear();
        inFlightBytes = 0;
        borrowedBytes = 0;
    }

    /** Returns true if a small request may pass although the window is full, and counts it. */
    boolean borrow(long bytes) {
        if (borrowedBytes + bytes > MAX_BORROWED_BYTES) {
            return false;
        }
        borrowedBytes += bytes;
        return true;
    }

    /** Records that producers appended to a partition in which this follower is out of sync. */
    void missed(int bytes) {
        deficitBytes = Math.min(2 * MAX_BYTES, deficitBytes + bytes);
    }

    /** Records that the follower was sent records of a partition in which it is out of sync. */
    void caughtUp(int bytes, long nowMs) {
        deficitBytes = Math.max(0, deficitBytes - (long) (bytes * CATCH_UP_SHARE));
        borrowedBytes = 0;
        catchUpMs = nowMs;
    }

    /** Returns true if the follower has copied since {@code sinceMs}, but too slowly to catch up. */
    boolean isLosingGround(long sinceMs) {
        return catchUpMs >= sinceMs && deficitBytes > MAX_BYTES;
    }
}
