// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import org.jspecify.annotations.Nullable;

/**
 * The leader's view of one follower, derived from its fetches.
 *
 * <p>A follower fetches at its log end offset. It counts as <em>caught up</em> at the latest time at which it had all
 * of the leader's records. A fetch at the leader's end proves that until the leader's next write. A fetch at the end
 * that the leader had during the previous fetch proves it for the time of that fetch. So a follower that keeps pace
 * with the producers stays in sync although it never reaches the end, and an idle follower need not fetch to stay in
 * sync. A follower that has reported no sync of its written records for too long is never caught up.
 */
final class FollowerProgress {

    private static final long NEVER = Long.MIN_VALUE / 2;

    private long endOffset = -1;
    private long syncedOffset = -1;
    private long logStartOffset = -1;
    private long brokerEpoch = -1;
    private long lastCaughtUpMs;
    private long lastFetchMs = NEVER;
    private long leaderEndAtLastFetch = -1;
    private int lastFetchedEpoch = -1;

    // The mark: the leader's log end offset at an earlier fetch, and the time of that fetch. A new mark is set when the
    // follower has reached this one.
    private long markOffset = -1;
    private long markMs = NEVER;

    /** The time at which the leader's log ended at the last mark that the follower has reached. */
    private long reachedMarkMs = NEVER;

    /** True if the follower has reached the leader's end, and the leader has written nothing since. */
    private boolean atEnd;

    /** The time since which the follower has had unsynced records without reporting a sync, or {@link #NEVER}. */
    private long unsyncedSinceMs = NEVER;

    /** The fetch session in which the follower's position is parked on this leader, or null. */
    private @Nullable FollowerSession<?> session;

    /**
     * @param inSync true to treat the follower as caught up now, before its first fetch
     */
    FollowerProgress(boolean inSync, long nowMs) {
        lastCaughtUpMs = inSync ? nowMs : NEVER;
    }

    /** Returns the follower's log end offset, or -1 if it has not fetched in this leader epoch. */
    long endOffset() {
        return endOffset;
    }

    /** Returns the follower's durable end offset, or -1 if it has not fetched in this leader epoch. */
    long syncedOffset() {
        return syncedOffset;
    }

    /** Returns the follower's log start offset, or -1 if it has not fetched in this leader epoch. */
    long logStartOffset() {
        return logStartOffset;
    }

    long brokerEpoch() {
        return brokerEpoch;
    }

    /** Records a fetch. A fetch from a later start of the node resets the progress; one from an earlier start is stale. */
    void fetched(LeaderEvent.FollowerFetched<?> fetch, long nowMs) {
        if (fetch.brokerEpoch() < brokerEpoch) {
            return;
        }
        release();
        if (fetch.brokerEpoch() > brokerEpoch) {
            lastCaughtUpMs = brokerEpoch < 0 ? lastCaughtUpMs : NEVER;
            brokerEpoch = fetch.brokerEpoch();
            endOffset = -1;
            syncedOffset = -1;
            logStartOffset = -1;
            leaderEndAtLastFetch = -1;
            markOffset = -1;
            markMs = NEVER;
            reachedMarkMs = NEVER;
        }
        long fetchOffset = fetch.fetchOffset();
        long leaderEndOffset = fetch.logEndOffset();
        if (fetchOffset >= leaderEndOffset) {
            lastCaughtUpMs = Math.max(lastCaughtUpMs, nowMs);
        } else if (leaderEndAtLastFetch >= 0 && fetchOffset >= leaderEndAtLastFetch) {
            lastCaughtUpMs = Math.max(lastCaughtUpMs, lastFetchMs);
        }
        if (fetchOffset >= markOffset) {
            reachedMarkMs = markMs;
            markOffset = leaderEndOffset;
            markMs = nowMs;
        }
        endOffset = Math.max(endOffset, fetchOffset); // fetches may arrive out of order
        if (Math.max(syncedOffset, fetch.syncedOffset()) >= endOffset) {
            unsyncedSinceMs = NEVER;
        } else if (unsyncedSinceMs == NEVER || fetch.syncedOffset() > syncedOffset) {
            unsyncedSinceMs = nowMs;
        }
        syncedOffset = Math.max(syncedOffset, fetch.syncedOffset());
        logStartOffset = Math.max(logStartOffset, fetch.logStartOffset());
        leaderEndAtLastFetch = leaderEndOffset;
        lastFetchMs = nowMs;
        atEnd = endOffset >= leaderEndOffset;
    }

    boolean isAtEnd() {
        return atEnd;
    }

    /** Called when the leader appends. A follower that was at the end has been caught up until now. */
    void leaveBehind(long nowMs) {
        if (atEnd) {
            atEnd = false;
            lastCaughtUpMs = Math.max(lastCaughtUpMs, nowMs);
        }
    }

    /** Returns true if the follower has all records, or had them at most {@code lagMs} ago. */
    boolean isCaughtUp(long leaderEndOffset, long nowMs, long lagMs) {
        return !isSyncOverdue(nowMs, lagMs)
                && (atEnd || endOffset >= leaderEndOffset || nowMs - lastCaughtUpMs <= lagMs);
    }

    private boolean isSyncOverdue(long nowMs, long lagMs) {
        return unsyncedSinceMs != NEVER && nowMs - unsyncedSinceMs > lagMs;
    }

    /**
     * Returns true if the follower lacks records that are older than {@code lagMs}. Under a steady load it may always be
     * several responses behind, and so never be caught up, although it has every record a moment later.
     */
    boolean isLagging(long leaderEndOffset, long nowMs, long lagMs) {
        return !isCaughtUp(leaderEndOffset, nowMs, lagMs) && nowMs - reachedMarkMs > lagMs;
    }

    String describeLag(long leaderEndOffset, long nowMs, long lagMs) {
        if (lastFetchMs == NEVER) {
            return "it has not fetched from this leader";
        }
        if (isSyncOverdue(nowMs, lagMs)) {
            return "it has reported no sync for " + (nowMs - unsyncedSinceMs) + " ms";
        }
        return nowMs - lastFetchMs > lagMs / 2
                ? "it has not fetched for " + (nowMs - lastFetchMs) + " ms"
                : "it copies too slowly and is " + (leaderEndOffset - endOffset) + " offsets behind";
    }

    /** Parks the follower's fetch position at the leader's log end, so that the follower need not send it again. */
    void keep(FollowerSession<?> in, int epochOfLastRecord) {
        session = in;
        lastFetchedEpoch = epochOfLastRecord;
    }

    boolean isKept() {
        return session != null;
    }

    /** Unparks the follower's fetch position. Returns the session in which it was parked, or null. */
    @Nullable
    FollowerSession<?> release() {
        FollowerSession<?> past = session;
        session = null;
        return past;
    }

    /** Returns the last position that the follower sent. */
    FetchPosition position(int leaderEpoch) {
        return new FetchPosition(leaderEpoch, endOffset, lastFetchedEpoch, logStartOffset);
    }
}
