// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import org.jspecify.annotations.Nullable;

/**
 * What a leader knows of one follower, from its fetches.
 *
 * <p>A follower asks for the offset at which its log ends. It is <em>caught up</em> at the latest time at which it had all that the leader had
 * then: a fetch at the leader's end says so of all the time until the leader writes more, a fetch at what was the leader's end at the fetch before says so
 * of that time. So a follower that keeps reading at the pace of the producers stays in sync though it never stands at the end, and one that has nothing to read
 * need not fetch to stay so.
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

    // The leader's end at an earlier fetch, and its time. They stay until the follower has reached that offset.
    private long markOffset = -1;
    private long markMs = NEVER;

    /** The time of the last mark that the follower has reached. */
    private long reachedMarkMs = NEVER;

    /** It stood at the leader's end, and the leader has written nothing since. */
    private boolean atEnd;

    /** The session in which its position is kept; null if it is not. */
    private @Nullable FollowerSession<?> session;

    /** @param inSync whether it counts as caught up until it is proved late */
    FollowerProgress(boolean inSync, long nowMs) {
        lastCaughtUpMs = inSync ? nowMs : NEVER;
    }

    /** The end (exclusive) of its log, or -1 if it has not fetched in this leader epoch. */
    long endOffset() {
        return endOffset;
    }

    /** The end (exclusive) of what is on its disk, or -1 if it has not fetched in this leader epoch. */
    long syncedOffset() {
        return syncedOffset;
    }

    /** What it has deleted: where its log starts, or -1 if it has not fetched in this leader epoch. */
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
        endOffset = Math.max(endOffset, fetchOffset); // the network may bring an earlier fetch late
        syncedOffset = Math.max(syncedOffset, fetch.syncedOffset());
        logStartOffset = Math.max(logStartOffset, fetch.logStartOffset());
        leaderEndAtLastFetch = leaderEndOffset;
        lastFetchMs = nowMs;
        atEnd = endOffset >= leaderEndOffset;
    }

    boolean isAtEnd() {
        return atEnd;
    }

    /** The leader writes. */
    void leaveBehind(long nowMs) {
        if (atEnd) {
            atEnd = false;
            lastCaughtUpMs = Math.max(lastCaughtUpMs, nowMs);
        }
    }

    /** Whether it has all, or had all that there was at most {@code lagMs} ago. */
    boolean isCaughtUp(long leaderEndOffset, long nowMs, long lagMs) {
        return atEnd || endOffset >= leaderEndOffset || nowMs - lastCaughtUpMs <= lagMs;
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
        return nowMs - lastFetchMs > lagMs / 2
                ? "it has not fetched for " + (nowMs - lastFetchMs) + " ms"
                : "it copies too slowly and is " + (leaderEndOffset - endOffset) + " offsets behind";
    }

    /** The follower need not repeat the position that it has just sent, which is the leader's end. */
    void keep(FollowerSession<?> in, int epochOfLastRecord) {
        session = in;
        lastFetchedEpoch = epochOfLastRecord;
    }

    boolean isKept() {
        return session != null;
    }

    /** The position is kept no longer. Returns the session in which it was, or null if it was not kept. */
    @Nullable
    FollowerSession<?> release() {
        FollowerSession<?> past = session;
        session = null;
        return past;
    }

    /** The position that it sent last. */
    FetchPosition position(int leaderEpoch) {
        return new FetchPosition(leaderEpoch, endOffset, lastFetchedEpoch, logStartOffset);
    }
}
