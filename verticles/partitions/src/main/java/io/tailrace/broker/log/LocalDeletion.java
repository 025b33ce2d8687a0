// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.metadata.RemoteLog;

/**
 * Decides which local records a replica of a tiered partition may delete. There are only two reasons:
 *
 * <ol>
 *   <li>They lie below the start of the remote log, which only retention and DeleteRecords raise.
 *   <li>They are uploaded, and this node has just found their objects in the store.
 * </ol>
 *
 * <p>The start of another replica's log is never a reason, because that replica may have lost files.
 *
 * @param expiredEnd the offset up to which the local retention would delete; at most {@link #releasedEnd}
 * @param holeEnd the end of the records that the local log lacks in its middle, or -1. It then starts after them, so
 *     that readers get them from the store
 * @param leaderStart the start of the leader's local log, as far as this follower knows it
 */
record LocalDeletion(
        RemoteLog remote,
        long highWatermark,
        long expiredEnd,
        long holeEnd,
        boolean isLeading,
        long leaderStart,
        boolean isDiskLow) {
    /** Returns the offset below which the records are deleted without a look at the store. */
    static long orderedEnd(RemoteLog remote, long highWatermark) {
        return Math.min(remote.startOffset(), highWatermark);
    }

    /**
     * Returns the offset below which the local retention applies. Records that are {@linkplain RemoteStore#neededFrom
     * still needed} stay, unless the disk is low.
     */
    static long releasedEnd(RemoteLog remote, long neededFrom, boolean isDiskLow) {
        return isDiskLow ? remote.endOffset() : Math.min(remote.endOffset(), neededFrom);
    }

    /** Returns the offset below which the records are deleted once their objects have been found. */
    long unwantedEnd() {
        return limit(Math.max(skippedEnd(), isLeading || isDiskLow ? expiredEnd : 0));
    }

    /** Returns the part of {@link #unwantedEnd} that goes whatever the local retention says. */
    long skippedEnd() {
        return Math.max(followedEnd(), limit(holeEnd));
    }

    /** Returns the part of {@link #unwantedEnd} that the leader has deleted already. */
    private long followedEnd() {
        return isLeading ? 0 : limit(leaderStart);
    }

    /**
     * Returns true if the objects must be read completely. The first replica to delete its copy does that, and it is
     * the leader unless a follower runs out of space. The others only check that they can reach the objects.
     */
    boolean needsFullCheck() {
        return unwantedEnd() > followedEnd();
    }

    private long limit(long offset) {
        return Math.min(offset, Math.min(remote.endOffset(), highWatermark));
    }
}
