// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.transaction.Transaction.Standing;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionRequest.End;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Decides the outcome of an EndTxn.
 *
 * <pre>
 * each transaction has an epoch of its own:
 *
 * status     | from the current producer                        | from one that missed its last EndTxn response
 * ONGOING    | decided; goes on with the next epoch            | PRODUCER_FENCED
 * PREPARE_x  | CONCURRENT_TRANSACTIONS                         | same outcome: CONCURRENT_TRANSACTIONS; else see below
 * COMPLETE_x | abort: the next epoch; commit: INVALID_TXN_STATE | same outcome: what it goes on with; else see below
 * EMPTY      | abort: the next epoch; commit: INVALID_TXN_STATE | PRODUCER_FENCED
 *
 * transactions share the producer's epoch:
 *
 * ONGOING    | decided
 * PREPARE_x  | same outcome: CONCURRENT_TRANSACTIONS; else INVALID_TXN_STATE
 * COMPLETE_x | same outcome: done; else INVALID_TXN_STATE
 * EMPTY      | INVALID_TXN_STATE
 * </pre>
 *
 * <p>A producer that commits an aborted transaction has timed out. It gets PRODUCER_FENCED, after which applications restart
 * (KAFKA-20785). One that aborts what it has committed gets INVALID_TXN_STATE.
 *
 * @param next the state to write; null if nothing changes
 * @param commitsNothing true if the current producer commits without an open transaction
 */
record TransactionEnd(Ended answer, @Nullable Transaction next, boolean commitsNothing) {

    static TransactionEnd of(End end, Transaction known, long nowMs) {
        Standing standing = known.standing(end.producerId(), end.producerEpoch());
        return switch (end.protocol()) {
            case TransactionRequest.Protocol.SharedEpoch shared ->
                standing == Standing.CURRENT ? ofCurrent(end, known, nowMs) : refused(standing);
            case TransactionRequest.Protocol.OwnEpoch own ->
                switch (standing) {
                    case CURRENT -> withNextEpoch(end, known, nowMs);
                    case ONE_TRANSACTION_BEHIND -> repeated(end, known);
                    default -> refused(standing);
                };
        };
    }

    private static TransactionEnd ofCurrent(End end, Transaction known, long nowMs) {
        if (known.status() == TransactionStatus.ONGOING) {
            return decided(known.ending(end.commit(), nowMs));
        }
        return repeated(end, known);
    }

    private static TransactionEnd withNextEpoch(End end, Transaction known, long nowMs) {
        if (known.status().isEnding()) {
            return refused(Errors.CONCURRENT_TRANSACTIONS);
        }
        if (known.status() == TransactionStatus.ONGOING) {
            return decided(known.endingWithNextEpoch(end.commit(), end.freshProducerId(), nowMs));
        }
        if (end.commit()) {
            return new TransactionEnd(Ended.refused(Errors.INVALID_TXN_STATE), null, true);
        }
        // Aborting an empty transaction needs no markers. The epoch is still bumped, so that a delayed batch of this
        // transaction cannot become part of the next one.
        return decided(
                known.endingWithNextEpoch(false, end.freshProducerId(), nowMs).ended(nowMs));
    }

    /**
     * Answers an EndTxn for a transaction that is not ongoing. Usually this is a retry, because the first response was
     * lost.
     */
    private static TransactionEnd repeated(End end, Transaction known) {
        boolean ownEpoch = end.protocol() instanceof TransactionRequest.Protocol.OwnEpoch;
        Errors tooSlow = ownEpoch ? Errors.PRODUCER_FENCED : Errors.INVALID_TXN_STATE;
        return switch (known.status()) {
            case ONGOING -> refused(Errors.PRODUCER_FENCED);
            case EMPTY -> refused(ownEpoch ? Errors.PRODUCER_FENCED : Errors.INVALID_TXN_STATE);
            case PREPARE_COMMIT -> refused(end.commit() ? Errors.CONCURRENT_TRANSACTIONS : Errors.INVALID_TXN_STATE);
            case PREPARE_ABORT -> refused(end.commit() ? tooSlow : Errors.CONCURRENT_TRANSACTIONS);
            case COMPLETE_COMMIT -> end.commit() ? done(known) : refused(Errors.INVALID_TXN_STATE);
            case COMPLETE_ABORT -> end.commit() ? refused(tooSlow) : done(known);
        };
    }

    private static TransactionEnd decided(Transaction next) {
        return new TransactionEnd(new Ended(Errors.NONE, next.nextProducerId(), next.nextProducerEpoch()), next, false);
    }

    private static TransactionEnd done(Transaction known) {
        return new TransactionEnd(new Ended(Errors.NONE, known.producerId(), known.producerEpoch()), null, false);
    }

    private static TransactionEnd refused(Standing standing) {
        return refused(standing == Standing.UNKNOWN ? Errors.INVALID_PRODUCER_ID_MAPPING : Errors.PRODUCER_FENCED);
    }

    private static TransactionEnd refused(Errors error) {
        return new TransactionEnd(Ended.refused(error), null, false);
    }
}
