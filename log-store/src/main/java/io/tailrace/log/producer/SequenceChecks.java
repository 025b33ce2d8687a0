// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import io.tailrace.log.AppendOrigin;
import io.tailrace.protocol.record.RecordBatchView;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Checks a batch's producer epoch and sequence numbers against the producer's state. It has no side effects.
 * {@link ProducerStates} describes the rules.
 */
final class SequenceChecks {

    private static final ProducerVerdict ACCEPTED = ProducerVerdict.Accepted.ACCEPTED;

    /** The coordinator epoch of a producer that no coordinator has sent a marker for. */
    private static final int NO_COORDINATOR = -1;

    private SequenceChecks() {}

    /**
     * Checks whether a transaction marker may be appended.
     *
     * @param hasOwnEpoch true if each transaction has its own producer epoch (KIP-890), so that the marker's epoch must
     *     be above that of the data
     */
    static ProducerVerdict checkMarker(@Nullable ProducerState known, RecordBatchView batch, boolean hasOwnEpoch) {
        short epoch = batch.producerEpoch();
        if (epoch < RecordBatchView.NO_PRODUCER_EPOCH) {
            return new ProducerVerdict.Refused(
                    Errors.INVALID_PRODUCER_EPOCH,
                    "marker for producer %d has epoch %d".formatted(batch.producerId(), epoch));
        }
        if (known != null) {
            // Accept a marker that the coordinator resends because the response was lost. The transaction has already
            // ended, so a second marker is harmless.
            boolean repeated = epoch == known.epoch() && !known.hasTransaction();
            boolean stale = hasOwnEpoch ? epoch <= known.epoch() && !repeated : epoch < known.epoch();
            if (stale) {
                return staleEpoch(known, epoch);
            }
        }
        int current = known == null ? NO_COORDINATOR : known.coordinatorEpoch();
        TransactionMarker marker = TransactionMarker.read(batch);
        if (marker != null && marker.coordinatorEpoch() < current) {
            return new ProducerVerdict.Refused(
                    Errors.TRANSACTION_COORDINATOR_FENCED,
                    "marker for producer %d is from coordinator epoch %d, the current one is %d"
                            .formatted(batch.producerId(), marker.coordinatorEpoch(), current));
        }
        return ACCEPTED;
    }

    /**
     * Checks whether a data batch may be appended.
     *
     * @param hasOwnEpoch true if the batch's transaction has its own producer epoch (KIP-890), and so starts each
     *     partition at sequence 0
     */
    static ProducerVerdict checkData(
            @Nullable ProducerState known,
            Verifications.@Nullable Pending pending,
            RecordBatchView batch,
            AppendOrigin origin,
            boolean hasOwnEpoch) {
        short epoch = batch.producerEpoch();
        if (known != null && epoch < known.epoch()) {
            return staleEpoch(known, epoch);
        }
        // Check sequence numbers only for producers. The batches of a coordinator, such as transactional offset
        // commits, have none.
        if (origin.isProducer()) {
            ProducerVerdict verdict = checkSequence(known, pending, batch, hasOwnEpoch);
            if (verdict != ACCEPTED) {
                return verdict;
            }
        }
        if (known != null && known.hasTransaction() && !batch.isTransactional()) {
            return new ProducerVerdict.Refused(
                    Errors.INVALID_TXN_STATE,
                    "producer %d has a transaction open and sent a batch outside of it".formatted(known.producerId()));
        }
        return ACCEPTED;
    }

    private static ProducerVerdict checkSequence(
            @Nullable ProducerState known,
            Verifications.@Nullable Pending pending,
            RecordBatchView batch,
            boolean hasOwnEpoch) {
        int first = batch.baseSequence();
        boolean knowsBatches = known != null && known.hasBatch();
        if (hasOwnEpoch && first != 0 && !knowsBatches) {
            return outOfOrder(batch, "0, as nothing is known of this producer");
        }
        if (pending != null && first > pending.lowestSequence()) {
            return outOfOrder(batch, "at most " + pending.lowestSequence() + ", which waits for verification");
        }
        if (known == null) {
            return ACCEPTED;
        }
        if (batch.producerEpoch() != known.epoch()) {
            return first == 0 ? ACCEPTED : outOfOrder(batch, "0, as its epoch is new");
        }
        if (follows(known.lastSequence(), first)) {
            return ACCEPTED;
        }
        return outOfOrder(batch, "the one after " + known.lastSequence());
    }

    /** Rejects the first batch of a new producer because it does not start at sequence 0. */
    static ProducerVerdict rejectNonZeroStart(RecordBatchView batch) {
        return outOfOrder(batch, "0, as this producer has written nothing here");
    }

    private static boolean follows(int last, int next) {
        return next == last + 1L || (next == 0 && last == Integer.MAX_VALUE);
    }

    private static ProducerVerdict outOfOrder(RecordBatchView batch, String expected) {
        return new ProducerVerdict.Refused(
                Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
                "batch of producer %d, epoch %d, begins at sequence %d; expected %s"
                        .formatted(batch.producerId(), batch.producerEpoch(), batch.baseSequence(), expected));
    }

    private static ProducerVerdict staleEpoch(ProducerState known, short epoch) {
        return new ProducerVerdict.Refused(
                Errors.INVALID_PRODUCER_EPOCH,
                "producer %d sent epoch %d, the last seen is %d".formatted(known.producerId(), epoch, known.epoch()));
    }
}
