// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Names the record that has ended a {@link Processing}. If the work has failed, the processing fails with the work's own
 * exception, which has this one as {@linkplain Throwable#getSuppressed suppressed}. If a dead letter cannot be written,
 * the processing fails with this exception; its cause is the failure of the write, and the work's failure is suppressed.
 */
public final class RecordFailedException extends KafkaException {
    private static final long serialVersionUID = 1L;

    private final TopicPartition topicPartition;
    private final long offset;

    public RecordFailedException(
            String message, TopicPartition topicPartition, long offset, @Nullable Throwable cause) {
        super(message, cause);
        this.topicPartition = topicPartition;
        this.offset = offset;
    }

    public TopicPartition topicPartition() {
        return topicPartition;
    }

    /** Returns the offset of the record, or of the first record of a batch. */
    public long offset() {
        return offset;
    }
}
