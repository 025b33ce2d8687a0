// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/**
 * A follower's end of the session in which it fetches from one leader.
 *
 * <p><b>Intuition.</b> The first fetch names all partitions. Later fetches name only those that were in the last
 * response. The leader keeps the other positions, and responds when it has new data there. So each position waits
 * either here to be sent, or on the leader to be answered.
 *
 * <p>After a lost response it is unknown which positions the leader keeps, so a new session begins. A new session also
 * begins periodically: if a leader ever forgot a position, its partition would otherwise lag for ever.
 */
public final class CopySession {

    static final long RENEWAL_MS = 600_000;

    /** The kind of response that a fetch got. */
    public enum Outcome {
        /** No usable response arrived. */
        NONE,
        /** The leader does not support sessions, and has answered every partition of this fetch. */
        WITHOUT_SESSION,
        /** The leader keeps the session, and has answered the positions for which it has new data. */
        NEWS,
        /** The leader does not know the session. */
        UNKNOWN
    }

    /** How to treat the positions that were sent to the leader and got no response. */
    public enum Unanswered {
        /** The leader has parked the positions, and answers them when it has new data. */
        KEPT,
        /** The positions are sent again after a pause. */
        FAILED,
        /** The positions are sent again at once. */
        RECALLED
    }

    private long session;
    private int number;
    private long beganAtMs;

    /** Returns the session id and sequence number for the next fetch. */
    public FetchNumber next(long nowMs) {
        if (number == 0) {
            beganAtMs = nowMs;
        }
        return new FetchNumber(session, number);
    }

    /** Records the outcome of the last fetch, and returns how to treat the positions that got no response. */
    public Unanswered ended(Outcome outcome, long nowMs) {
        boolean wasFirst = number == 0;
        if (outcome == Outcome.NEWS && nowMs - beganAtMs < RENEWAL_MS) {
            number++;
            return Unanswered.KEPT;
        }
        session++;
        number = 0;
        return switch (outcome) {
            case NONE -> Unanswered.FAILED;
            case NEWS, WITHOUT_SESSION -> Unanswered.RECALLED;
            case UNKNOWN -> wasFirst ? Unanswered.FAILED : Unanswered.RECALLED;
        };
    }
}
