// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/**
 * The exclusive end offset of a partition's committed records, as far as this replica knows. Every record below it is
 * on the disk of every in-sync replica. The true value may be higher, but never lower.
 *
 * <p>It survives changes between follower and leader, because committed records stay committed. It falls only with a
 * truncation, which only an unclean election can cause.
 *
 * <p>Owned by the partition's thread, and shared by its {@link LeaderReplica} and {@link FollowerReplica}.
 */
public final class HighWatermark {

    private long offset;

    public HighWatermark(long offset) {
        this.offset = offset;
    }

    public long offset() {
        return offset;
    }

    /** Raises the high watermark. Returns true if it changed. */
    public boolean advanceTo(long candidate) {
        if (candidate <= offset) {
            return false;
        }
        offset = candidate;
        return true;
    }

    /** Lowers the high watermark to a truncated log's end. Returns true if committed records were lost. */
    boolean truncateTo(long logEndOffset) {
        if (logEndOffset >= offset) {
            return false;
        }
        offset = logEndOffset;
        return true;
    }
}
