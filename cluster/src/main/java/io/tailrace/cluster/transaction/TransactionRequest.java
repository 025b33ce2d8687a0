// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** A request to the transaction coordinator of one partition. Each names its {@link TransactionAnswer}. */
public sealed interface TransactionRequest {

    /**
     * The transaction protocol that a producer uses. It determines how the coordinator detects a delayed request of an
     * earlier transaction.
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
     * An InitProducerId request: a producer starts or restarts. Earlier producers of the id are fenced, and their open
     * transaction is aborted first. Answered with {@link TransactionAnswer.Begun}.
     *
     * @param producerId the producer's current id, if it only wants the next epoch (KIP-360); else -1
     * @param producerEpoch its current epoch
     * @param freshProducerId an unused producer id, which is assigned if the transactional id is new or its epoch is
     *     exhausted; or -1 if the node has none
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
     * @param freshProducerId an unused producer id if this transaction exhausts the producer's epoch
     *     ({@link #exhaustsEpoch}); otherwise -1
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
         * Returns true if this epoch cannot be bumped any further. A producer that bumps its epoch with each
         * transaction (KIP-890) then needs a new producer id when the transaction ends.
         */
        public static boolean exhaustsEpoch(short producerEpoch) {
            return producerEpoch >= Transaction.LAST_EPOCH;
        }
    }

    /**
     * Asks for the transactions whose markers must be written. The component that writes markers sends this as a long
     * poll. Answered with {@link TransactionAnswer.Ending} as soon as there is such a transaction outside
     * {@code inProgress}.
     *
     * @param inProgress the transactional ids for which the sender is already writing markers
     */
    record TakeEnding(Set<String> inProgress) implements TransactionRequest {
        public TakeEnding {
            inProgress = Set.copyOf(inProgress);
        }
    }

    /**
     * Reports that all commit or abort markers of a transaction are written. Answered with
     * {@link TransactionAnswer.Done}.
     */
    record MarkersWritten(String transactionalId, long producerId, short producerEpoch) implements TransactionRequest {}

    /**
     * Looks up one transactional id. Answered with {@link TransactionAnswer.Found}, which is empty for an unknown id.
     */
    record Describe(String transactionalId) implements TransactionRequest {}

    /** Lists all transactions. Answered with {@link TransactionAnswer.Found}. */
    record ListAll() implements TransactionRequest {}
}
