// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** The answer to a {@link TransactionRequest}. Each request documents the type of its answer. Immutable. */
public sealed interface TransactionAnswer {

    /**
     * The result of an InitProducerId.
     *
     * @param error NONE, or the reason why no producer id was assigned
     */
    record Begun(Errors error, long producerId, short producerEpoch) implements TransactionAnswer {

        static Begun refused(Errors error) {
            return new Begun(error, -1, (short) -1);
        }
    }

    /**
     * The result of an EndTxn. Without an error, the commit or abort is durable.
     *
     * @param producerId the id for the producer's next transaction
     * @param producerEpoch the epoch for that transaction
     */
    record Ended(Errors error, long producerId, short producerEpoch) implements TransactionAnswer {

        static Ended refused(Errors error) {
            return new Ended(error, -1, (short) -1);
        }
    }

    /** An answer that has only an error code. */
    record Done(Errors error) implements TransactionAnswer {}

    /** The transactions whose commit or abort is decided, and whose markers must still be written. Never empty. */
    record Ending(List<Transaction> transactions) implements TransactionAnswer {}

    /** The transactions, sorted by id. */
    record Found(List<Transaction> transactions) implements TransactionAnswer {}
}
