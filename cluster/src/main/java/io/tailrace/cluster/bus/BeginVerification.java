// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sent before a transactional batch is appended (KIP-890). If it is the first of its transaction here, the coordinator must
 * confirm that the transaction is ongoing. Otherwise a late batch would open a transaction that never ends.
 *
 * <p>Only where transactions of a producer share its epoch. Else a late batch has a stale one.
 */
public record BeginVerification(List<Part> parts) implements LogRequest<BeginVerification.Reply> {

    /** What the batch says of itself. */
    public record Part(PartitionKey partition, long producerId, short producerEpoch, int baseSequence) {}

    /** @param starts one per part, in order */
    public record Reply(List<Start> starts) {}

    /**
     * @param refusal why the batch cannot be appended now; NONE if it can
     * @param guard to be passed with the {@link Append} once the coordinator has confirmed; 0 if that need not be asked, as the transaction is known here already
     */
    public record Start(Errors refusal, long guard) {

        public static Start refused(Errors refusal) {
            return new Start(refusal, 0);
        }
    }
}
