// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** The answer to a {@link TransactionRequest}; which one belongs to which request stands at the request. Immutable. */
public sealed interface TransactionAnswer {

    /** @param error NONE, or why there is no producer id */
    record Begun(Errors error, long producerId, short producerEpoch) implements TransactionAnswer {

        static Begun refused(Errors error) {
            return new Begun(error, -1, (short) -1);
        }
    }

    /**
     * The transaction is committed or aborted for good.
     *
     * @param error NONE, or why it is not
     * @param producerId with which the producer begins its next transaction
     * @param producerEpoch goes with it
     */
    record Ended(Errors error, long producerId, short producerEpoch) implements TransactionAnswer {

        static Ended refused(Errors error) {
            return new Ended(error, -1, (short) -1);
        }
    }

    /** Done, or why not. */
    record Done(Errors error) implements TransactionAnswer {}

    /** Ended transactions that still need their markers; at least one. */
    record Ending(List<Transaction> transactions) implements TransactionAnswer {}

    /** In the order of their ids. */
    record Found(List<Transaction> transactions) implements TransactionAnswer {}
}
