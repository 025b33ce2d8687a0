// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * The state of one transactional id. Immutable.
 *
 * @param producerEpoch producers with a lower epoch are fenced; while a transaction is being committed or aborted, this
 *     is the epoch of its markers
 * @param timeoutMs how long a transaction may take before it is aborted
 * @param partitions the partitions of the transaction that is ongoing, or whose markers are being written
 * @param startMs the start of that transaction in epoch milliseconds, or -1
 * @param updatedMs the time of the last change
 * @param succession the previous and next producer id, if the id changes because its epoch would overflow
 * @param raisesEpoch true if the markers of the ending transaction have a higher epoch than its records
 */
public record Transaction(
        String transactionalId,
        long producerId,
        short producerEpoch,
        int timeoutMs,
        TransactionStatus status,
        Set<TopicPartition> partitions,
        long startMs,
        long updatedMs,
        Succession succession,
        boolean raisesEpoch) {

    /**
     * The highest epoch that a producer gets. {@code Short.MAX_VALUE} is reserved for fencing a producer with this
     * epoch.
     */
    static final short LAST_EPOCH = Short.MAX_VALUE - 1;

    /**
     * The change of producer id that is needed when a producer's 16-bit epoch is exhausted.
     *
     * @param previous the id that the producer had before its last transaction exhausted the epoch, or -1
     * @param next the id that the producer gets once the markers of the current transaction are written, or -1
     */
    public record Succession(long previous, long next) {
        static final Succession NONE = new Succession(-1, -1);
    }

    /** How a producer's id and epoch relate to the current owner of the transactional id. */
    enum Standing {
        CURRENT,

        /**
         * The producer owns the transactional id, but still uses its previous epoch, because it missed the response to
         * its last EndTxn.
         */
        ONE_TRANSACTION_BEHIND,

        REPLACED,

        /** The producer never owned the transactional id, or too long ago to be remembered. */
        UNKNOWN
    }

    public Transaction {
        partitions = Set.copyOf(partitions);
    }

    /** Returns the state of a newly initialized producer, without a transaction. */
    static Transaction begun(
            String id, long producerId, short epoch, int timeoutMs, Succession succession, long nowMs) {
        return new Transaction(
                id, producerId, epoch, timeoutMs, TransactionStatus.EMPTY, Set.of(), -1, nowMs, succession, false);
    }

    /** Adds partitions, and begins a transaction if none is ongoing. */
    Transaction with(Set<TopicPartition> more, long nowMs) {
        boolean goesOn = status == TransactionStatus.ONGOING;
        Set<TopicPartition> all = new HashSet<>(goesOn ? partitions : Set.of());
        all.addAll(more);
        return new Transaction(
                transactionalId,
                producerId,
                producerEpoch,
                timeoutMs,
                TransactionStatus.ONGOING,
                all,
                goesOn ? startMs : nowMs,
                nowMs,
                succession,
                false);
    }

    /** Prepares the commit or abort. The producer keeps its epoch. */
    Transaction ending(boolean commit, long nowMs) {
        return ending(commit, producerEpoch, Succession.NONE, nowMs);
    }

    /**
     * Prepares the commit or abort. The producer continues with the next epoch ({@link #nextProducerId},
     * {@link #nextProducerEpoch}).
     *
     * @param freshProducerId an unused producer id, which the producer gets if its epoch is exhausted
     */
    Transaction endingWithNextEpoch(boolean commit, long freshProducerId, long nowMs) {
        Succession next = producerEpoch >= LAST_EPOCH ? new Succession(-1, freshProducerId) : Succession.NONE;
        return ending(commit, fencingEpoch(), next, nowMs);
    }

    /**
     * Returns the state in which the coordinator aborts the open transaction, and fences its producer by bumping the
     * epoch.
     */
    Transaction fenced(long nowMs) {
        return ending(false, fencingEpoch(), Succession.NONE, nowMs);
    }

    private Transaction ending(boolean commit, short epoch, Succession next, long nowMs) {
        return new Transaction(
                transactionalId,
                producerId,
                epoch,
                timeoutMs,
                commit ? TransactionStatus.PREPARE_COMMIT : TransactionStatus.PREPARE_ABORT,
                partitions,
                startMs,
                nowMs,
                next,
                epoch != producerEpoch);
    }

    /** Completes the transaction after all markers are written. */
    Transaction ended(long nowMs) {
        return new Transaction(
                transactionalId,
                nextProducerId(),
                nextProducerEpoch(),
                timeoutMs,
                status == TransactionStatus.PREPARE_COMMIT
                        ? TransactionStatus.COMPLETE_COMMIT
                        : TransactionStatus.COMPLETE_ABORT,
                Set.of(),
                -1,
                nowMs,
                new Succession(succession.next() < 0 ? -1 : producerId, -1),
                false);
    }

    /** Returns the id that the producer has in its next transaction. */
    long nextProducerId() {
        return succession.next() < 0 ? producerId : succession.next();
    }

    /** Returns the epoch that the producer has in its next transaction. */
    short nextProducerEpoch() {
        return succession.next() < 0 ? producerEpoch : 0;
    }

    Standing standing(long id, short epoch) {
        if (id == nextProducerId() && epoch == nextProducerEpoch()) {
            return Standing.CURRENT;
        }
        boolean isPrevious = id >= 0 && id == succession.previous() && succession.next() < 0;
        if (id == producerId && epoch + 1 == producerEpoch || isPrevious && epoch == LAST_EPOCH && producerEpoch == 0) {
            return Standing.ONE_TRANSACTION_BEHIND;
        }
        return id == producerId || isPrevious ? Standing.REPLACED : Standing.UNKNOWN;
    }

    /** Returns an epoch that fences the producer of the open transaction. */
    private short fencingEpoch() {
        return (short) Math.min(Short.MAX_VALUE, producerEpoch + 1);
    }
}
