// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * What is true of one transactional id. Immutable.
 *
 * @param producerEpoch a producer with a lower one has been replaced. For an ending transaction, the epoch of its markers
 * @param timeoutMs how long a transaction may take before it is aborted
 * @param partitions of the transaction that is ongoing or ending
 * @param startMs when that one began, milliseconds since the epoch; -1 without one
 * @param updatedMs when this became true
 * @param succession how the producer id changes when its epochs are used up
 * @param raisesEpoch whether the markers of the ending transaction have an epoch above that of its records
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

    /** The greatest epoch that a producer gets; the one above is left for shutting it out. */
    static final short LAST_EPOCH = Short.MAX_VALUE - 1;

    /**
     * Producer ids that follow each other under one transactional id. -1: none.
     *
     * @param previous that the producer had until its last transaction used up the epochs
     * @param next that it goes on with once all partitions know how this transaction ended
     */
    public record Succession(long previous, long next) {
        static final Succession NONE = new Succession(-1, -1);
    }

    /** How a producer stands to the one that has the transactional id now. */
    enum Standing {
        CURRENT,

        /** It is the same producer, and has not heard yet how its last transaction ended. */
        ONE_TRANSACTION_BEHIND,

        REPLACED,

        /** It never had the transactional id, or too long ago to be remembered. */
        UNKNOWN
    }

    public Transaction {
        partitions = Set.copyOf(partitions);
    }

    /** A producer that may begin its first transaction. */
    static Transaction begun(
            String id, long producerId, short epoch, int timeoutMs, Succession succession, long nowMs) {
        return new Transaction(
                id, producerId, epoch, timeoutMs, TransactionStatus.EMPTY, Set.of(), -1, nowMs, succession, false);
    }

    /** With these partitions too; the first of them begin a transaction. */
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

    /** Decided; the producer goes on with the epoch it has. */
    Transaction ending(boolean commit, long nowMs) {
        return ending(commit, producerEpoch, Succession.NONE, nowMs);
    }

    /**
     * Decided; the producer goes on with the next epoch ({@link #goesOnWithId}, {@link #goesOnWithEpoch}).
     *
     * @param freshProducerId for a producer whose epochs are used up
     */
    Transaction endingWithNextEpoch(boolean commit, long freshProducerId, long nowMs) {
        Succession next = producerEpoch >= LAST_EPOCH ? new Succession(-1, freshProducerId) : Succession.NONE;
        return ending(commit, fencingEpoch(), next, nowMs);
    }

    /** Aborts the open transaction from outside, and fences its producer. */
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

    /** All partitions know. */
    Transaction ended(long nowMs) {
        return new Transaction(
                transactionalId,
                goesOnWithId(),
                goesOnWithEpoch(),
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

    /** The id that the producer has in its next transaction. */
    long goesOnWithId() {
        return succession.next() < 0 ? producerId : succession.next();
    }

    /** The epoch that the producer has in its next transaction. */
    short goesOnWithEpoch() {
        return succession.next() < 0 ? producerEpoch : 0;
    }

    Standing standing(long id, short epoch) {
        if (id == goesOnWithId() && epoch == goesOnWithEpoch()) {
            return Standing.CURRENT;
        }
        boolean isPrevious = id >= 0 && id == succession.previous() && succession.next() < 0;
        if (id == producerId && epoch + 1 == producerEpoch || isPrevious && epoch == LAST_EPOCH && producerEpoch == 0) {
            return Standing.ONE_TRANSACTION_BEHIND;
        }
        return id == producerId || isPrevious ? Standing.REPLACED : Standing.UNKNOWN;
    }

    /** An epoch in which the producer that has the transaction open is one of the past. */
    private short fencingEpoch() {
        return (short) Math.min(Short.MAX_VALUE, producerEpoch + 1);
    }
}
