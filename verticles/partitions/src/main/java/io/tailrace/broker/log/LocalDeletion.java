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
 * @param expiredEnd the offset up to which the local retention would delete
 * @param leaderStart the start of the leader's local log, as far as this follower knows it
 */
record LocalDeletion(
        RemoteLog remote, long highWatermark, long expiredEnd, boolean isLeading, long leaderStart, boolean isDiskLow) {
    /** Returns the offset below which the records are deleted without a look at the store. */
    static long orderedEnd(RemoteLog remote, long highWatermark) {
        return Math.min(remote.startOffset(), highWatermark);
    }

    /** Returns the offset below which the records are deleted once their objects have been found. */
    long unwantedEnd() {
        return limit(Math.max(followedEnd(), isLeading || isDiskLow ? expiredEnd : 0));
    }

    /** Returns the part of {@link #unwantedEnd} that the leader has deleted already. */
    long followedEnd() {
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
