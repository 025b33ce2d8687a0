// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Starts the verification of a transactional batch before it is appended (KIP-890). If the batch is the first of its
 * transaction in the partition, the coordinator must confirm that the transaction is ongoing. Otherwise a delayed batch
 * could open a transaction that never ends.
 *
 * <p>Producers that bump their epoch with each transaction need no verification, because their delayed batches have a
 * stale epoch.
 */
public record BeginVerification(List<Part> parts) implements LogRequest<BeginVerification.Reply> {

    /** The producer fields from the header of one batch. */
    public record Part(PartitionKey partition, long producerId, short producerEpoch, int baseSequence) {}

    /** @param starts one per part, in order */
    public record Reply(List<Start> starts) {}

    /**
     * The result of starting the verification of one transactional batch.
     *
     * @param refusal the reason why the batch cannot be appended now, or NONE
     * @param guard a token to pass with the {@link Append} once the coordinator has confirmed that the transaction is
     *     ongoing. It is 0 if the transaction is already open in this partition, so that no confirmation is needed
     */
    public record Start(Errors refusal, long guard) {

        public static Start refused(Errors refusal) {
            return new Start(refusal, 0);
        }
    }
}
