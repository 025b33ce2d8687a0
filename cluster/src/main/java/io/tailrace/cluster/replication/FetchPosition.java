// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/**
 * A follower's fetch request for one partition. The leader answers a fetch at an older epoch than its own with
 * FENCED_LEADER_EPOCH, at a newer one with UNKNOWN_LEADER_EPOCH.
 *
 * @param leaderEpoch the epoch that the follower expects
 * @param fetchOffset where the follower's log ends
 * @param lastFetchedEpoch the epoch of the last record that the follower has, or -1 (KIP-595)
 * @param logStartOffset where the follower's log starts (KIP-107)
 * @param syncedOffset the end of the durable records on the follower; at most {@code fetchOffset}
 */
public record FetchPosition(
        int leaderEpoch, long fetchOffset, int lastFetchedEpoch, long logStartOffset, long syncedOffset) {

    /** Creates the fetch position of a follower that has synced its whole log. */
    public FetchPosition(int leaderEpoch, long fetchOffset, int lastFetchedEpoch, long logStartOffset) {
        this(leaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset, fetchOffset);
    }

    /**
     * Returns true if both positions are equal apart from {@code syncedOffset}. That field is ignored because the
     * leader does not echo it in its response.
     */
    boolean hasSameOffsets(FetchPosition other) {
        return leaderEpoch == other.leaderEpoch
                && fetchOffset == other.fetchOffset
                && lastFetchedEpoch == other.lastFetchedEpoch
                && logStartOffset == other.logStartOffset;
    }
}
