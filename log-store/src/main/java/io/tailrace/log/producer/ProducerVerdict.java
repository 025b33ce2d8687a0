// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import org.apache.kafka.common.protocol.Errors;

/** The result of {@link ProducerStates#check}. */
public sealed interface ProducerVerdict {

    /** The batch has the expected sequence, or no producer id. */
    enum Accepted implements ProducerVerdict {
        ACCEPTED
    }

    /**
     * The batch is already in the log. The producer gets the original offsets in its response, once that batch
     * satisfies the request's acks.
     *
     * @param firstOffset the original's base offset, or -1 if the original is no longer among the remembered batches
     * @param lastOffset the original's last offset, or that of a later batch if it is unknown
     * @param timestamp the maximum timestamp of the batch at {@code lastOffset}
     */
    record Duplicate(long firstOffset, long lastOffset, long timestamp) implements ProducerVerdict {}

    /** The batch must not be appended. */
    record Refused(Errors error, String message) implements ProducerVerdict {}
}
