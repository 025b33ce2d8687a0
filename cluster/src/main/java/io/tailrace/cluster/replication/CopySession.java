// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/**
 * A follower's end of the session in which it fetches from one leader.
 *
 * <p><b>Intuition.</b> The first fetch names all partitions. Later fetches name only those that were in the last response. The
 * leader keeps the other positions, and responds when it has new data there. So each position waits either here to be sent, or on
 * the leader to be answered.
 *
 * <p>After a lost response it is unknown which positions the leader keeps, so a new session begins. One also begins now and then
 * without a cause: if a leader ever forgot a position, its partition would otherwise lag for ever.
 */
public final class CopySession {

    static final long RENEWAL_MS = 600_000;

    /** What came back for a fetch. */
    public enum Outcome {
        /** Nothing, or nothing of use. */
        NONE,
        /** The leader keeps no sessions, and has answered all that this fetch named. */
        WITHOUT_SESSION,
        /** What is new. */
        NEWS,
        /** The leader does not know the session. */
        UNKNOWN
    }

    /** What happens to positions that were sent to the leader and have no response. */
    public enum Unanswered {
        /** The leader keeps them. */
        KEPT,
        /** They are sent again after a pause. */
        FAILED,
        /** They are sent again at once. */
        RECALLED
    }

    private long session;
    private int number;
    private long beganAtMs;

    /** For the next fetch. */
    public FetchNumber next(long nowMs) {
        if (number == 0) {
            beganAtMs = nowMs;
        }
        return new FetchNumber(session, number);
    }

    /** The last fetch is over. */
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
