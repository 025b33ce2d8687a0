// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sent before a transactional batch is appended (KIP-890). If it is the first of its transaction here, the coordinator
 * must confirm that the transaction is ongoing. Otherwise a late batch would open a transaction that never ends.
 *
 * <p>Only needed if a producer's transactions share one epoch. Otherwise a late batch has a stale epoch.
 */
public record BeginVerification(List<Part> parts) implements LogRequest<BeginVerification.Reply> {

    /** The producer fields from the header of one batch. */
    public record Part(PartitionKey partition, long producerId, short producerEpoch, int baseSequence) {}

    /** @param starts one per part, in order */
    public record Reply(List<Start> starts) {}

    /**
     * @param refusal the reason why the batch cannot be appended now, or NONE
     * @param guard the value to pass with the {@link Append} once the coordinator has confirmed the transaction; 0 if
     *     the partition already knows it and no confirmation is needed
     */
    public record Start(Errors refusal, long guard) {

        public static Start refused(Errors refusal) {
            return new Start(refusal, 0);
        }
    }
}
