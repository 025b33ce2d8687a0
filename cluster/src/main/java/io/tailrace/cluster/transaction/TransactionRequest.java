// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** A request to the transaction coordinator of one partition. Each names its {@link TransactionAnswer}. */
public sealed interface TransactionRequest {

    /**
     * The way in which a request is tied to the current transaction, so that a delayed request of an earlier one is
     * detected.
     */
    sealed interface Protocol {

        /**
         * Transactions of one producer share its epoch (KIP-98). They can be distinguished only because a client waits
         * for each response before its next request: see {@link StaleRequestFilter}.
         *
         * @param connectionId the connection on which the request arrived
         */
        record SharedEpoch(long connectionId) implements Protocol {}

        /** Each transaction has an epoch of its own (KIP-890). */
        record OwnEpoch() implements Protocol {}
    }

    /**
     * A producer starts or restarts. Earlier producers of the id are fenced, and their open transaction is aborted
     * first. Answered with {@link TransactionAnswer.Begun}.
     *
     * @param producerId the producer's current id, if it only wants the next epoch (KIP-360); else -1
     * @param producerEpoch its current epoch
     * @param freshProducerId for an id that has none, or whose epochs are used up
     * @param connectionId the connection of the request
     */
    record Begin(
            String transactionalId,
            int timeoutMs,
            long producerId,
            short producerEpoch,
            long freshProducerId,
            long connectionId)
            implements TransactionRequest {}

    /** The transaction will write to these partitions. Answered with {@link TransactionAnswer.Done}. */
    record Add(
            String transactionalId,
            long producerId,
            short producerEpoch,
            Set<TopicPartition> partitions,
            Protocol protocol)
            implements TransactionRequest {}

    /**
     * Checks that these partitions belong to the ongoing transaction (KIP-890). Answered with
     * {@link TransactionAnswer.Done}.
     */
    record Verify(String transactionalId, long producerId, short producerEpoch, Set<TopicPartition> partitions)
            implements TransactionRequest {}

    /**
     * The producer commits or aborts. Answered with {@link TransactionAnswer.Ended} when the decision is durable.
     *
     * @param freshProducerId for a producer whose epochs this transaction uses up ({@link #usesUpEpochs}); else -1
     */
    record End(
            String transactionalId,
            long producerId,
            short producerEpoch,
            boolean commit,
            Protocol protocol,
            long freshProducerId)
            implements TransactionRequest {

        /**
         * Returns true if a producer needs a new id after a transaction of this epoch, if each has an epoch of its own.
         */
        public static boolean usesUpEpochs(short producerEpoch) {
            return producerEpoch >= Transaction.LAST_EPOCH;
        }
    }

    /**
     * The writer of markers asks for work. Answered with {@link TransactionAnswer.Ending} as soon as there is a transaction that
     * it does not have yet.
     *
     * @param inHand ids of the transactions that it is already writing markers for
     */
    record TakeEnding(Set<String> inHand) implements TransactionRequest {
        public TakeEnding {
            inHand = Set.copyOf(inHand);
        }
    }

    /** Reports that all markers of an ending transaction are written. Answered with {@link TransactionAnswer.Done}. */
    record Told(String transactionalId, long producerId, short producerEpoch) implements TransactionRequest {}

    /**
     * Looks up one transactional id. Answered with {@link TransactionAnswer.Found}, which is empty for an unknown id.
     */
    record Describe(String transactionalId) implements TransactionRequest {}

    /** Lists all transactions. Answered with {@link TransactionAnswer.Found}. */
    record ListAll() implements TransactionRequest {}
}
