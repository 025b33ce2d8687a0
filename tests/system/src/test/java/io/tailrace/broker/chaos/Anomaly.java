// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

/**
 * Something in a history that should not be there.
 *
 * @param detail which partition, offsets and values, for a person to look for in the history
 */
public record Anomaly(Kind kind, String detail) {

    /** All but the last are forbidden. */
    public enum Kind {
        /** Acknowledged, and not in the log at the end, which has something after it. */
        LOST_WRITE,
        /** Acknowledged, and not in the log at the end, which has nothing after it. */
        UNSEEN_WRITE,
        /** A consumer was shown it, and it is not in the log at the end. */
        VANISHED_READ,
        /** One record at two offsets. */
        DUPLICATE,
        /** Two records at one offset. */
        INCONSISTENT_OFFSET,
        /** Records of one producer in another order than it sent them. */
        REORDERED_SEND,
        /** A consumer got a record that was never sent, or that certainly failed. */
        PHANTOM_READ,
        /** Some records of a transaction are there at the end, and some are not. */
        TORN_TRANSACTION,
        /** A consumer went on past a record without being shown it. */
        POLL_SKIP,
        /** A consumer went back without a seek. */
        NONMONOTONIC_POLL,
        /** A committed position was lower than one acknowledged before, or gone. */
        COMMIT_WENT_BACK,
        /** A group committed past a record that none of its members was shown. */
        GROUP_SKIP,
        /** A group got a record again that it had committed or accepted. */
        REDELIVERY,
        /** A replica holds something else than the others where all of them claim to have it. */
        LOG_DIVERGENCE,
        /** The cluster did not come back after all was mended. */
        NO_RECOVERY,
        /** Clients could not continue during a fault that left a healthy majority, or the cluster did not settle. */
        NO_PROGRESS,
        /** A leader acknowledged a record although its successor was leading. */
        STALE_LEADER,
        /** A class of faults of which there was none: the run says nothing of it. */
        NO_FAULT,
        /** The status hid a problem, or reported one that did not exist. */
        WRONG_STATUS,
        /** A page, a share group or a client of the registry got a result that the documentation rules out. */
        WRONG_RESULT,
        /** A node ended by itself, or logged an exception that only a bug causes. */
        NODE_FAILURE,
        /** A restored cluster differs from the one that was backed up. */
        RESTORE_DIFFERS,
        /** The use of a resource kept growing under a steady load. */
        LEAK,
        /** A commit with an unknown outcome took effect after a later one: Kafka does not forbid it. */
        LATE_COMMIT;

        public boolean forbidden() {
            return this != LATE_COMMIT;
        }
    }

    @Override
    public String toString() {
        return kind + ": " + detail;
    }
}
