// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import org.jspecify.annotations.Nullable;

/**
 * The leader's view of one follower, derived from its fetches.
 *
 * <p>As in Kafka, a follower was last <em>caught up</em> at the latest time at which it had all of the leader's
 * records. A fetch at the leader's log end offset means that it is caught up until the leader's next write. A fetch at
 * the log end offset that the leader had during the previous fetch means that it was caught up at the time of that
 * previous fetch. So a follower that keeps pace with the producers stays in the ISR although it never reaches the end,
 * and the follower of an idle partition need not fetch to stay in the ISR.
 *
 * <p>A follower does not count as caught up if it has written records and has not reported their sync for too long.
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

    // A checkpoint for measuring lag: the leader's log end offset at an earlier fetch, and the time of that fetch. When
    // the follower reaches this offset, a new checkpoint is taken.
    private long markOffset = -1;
    private long markMs = NEVER;

    /**
     * The follower has all records that the leader had at this time. It is the time of the last checkpoint
     * ({@code markOffset}) that the follower has reached.
     */
    private long reachedMarkMs = NEVER;

    /** True if the follower has reached the leader's end, and the leader has written nothing since. */
    private boolean atEnd;

    /** The time since which the follower has had unsynced records without reporting a sync, or {@link #NEVER}. */
    private long unsyncedSinceMs = NEVER;

    /**
     * The fetch session in which this leader remembers the follower's fetch position until there is new data. Null if
     * the position is not parked in this way.
     */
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

    /**
     * Records a fetch from the follower. A higher broker epoch means that the follower has restarted, and resets its
     * progress. A fetch with a lower broker epoch is stale, and is ignored.
     */
    void fetched(LeaderEvent.FollowerFetched<?> fetch, long nowMs) {
        if (fetch.brokerEpoch() < brokerEpoch) {
            return;
        }
        unpark();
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
     * Returns true if the follower lacks records that are older than {@code lagMs}, or has reported no sync for that
     * long. This is more lenient than {@link #isCaughtUp}: under steady load, a healthy follower may always be several
     * responses behind, although it gets every record a moment after it was written.
     */
    boolean isLagging(long leaderEndOffset, long nowMs, long lagMs) {
        return isSyncOverdue(nowMs, lagMs)
                || (!isCaughtUp(leaderEndOffset, nowMs, lagMs) && nowMs - reachedMarkMs > lagMs);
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

    /**
     * Parks the follower's fetch position, which is at the leader's log end. The leader remembers the position and
     * answers it when there is new data, so the follower need not repeat it in each fetch.
     */
    void park(FollowerSession<?> in, int epochOfLastRecord) {
        session = in;
        lastFetchedEpoch = epochOfLastRecord;
    }

    boolean isParked() {
        return session != null;
    }

    /**
     * Stops remembering the follower's fetch position for a later response. Returns the fetch session in which the
     * position was parked, or null if it was not parked.
     */
    @Nullable
    FollowerSession<?> unpark() {
        FollowerSession<?> past = session;
        session = null;
        return past;
    }

    /** Returns the fetch position (offsets and epoch) that the follower sent last. */
    FetchPosition position(int leaderEpoch) {
        return new FetchPosition(leaderEpoch, endOffset, lastFetchedEpoch, logStartOffset);
    }
}
