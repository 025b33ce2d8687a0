// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * The result of {@link PartitionLog#append}. Even a successful append is not durable yet; {@link ShardLog} describes
 * when it is.
 */
public sealed interface AppendResult {

    /**
     * The batches were assigned offsets. {@link ShardLog#endTurn} writes them to the segment.
     *
     * @param baseOffset offset of the first record
     * @param endOffset exclusive: one past the last record
     * @param logAppendTimeMs the broker's timestamp where {@code message.timestamp.type=LogAppendTime}, else -1
     * @param logStartOffset the log start offset at the time of the append
     */
    record Appended(long baseOffset, long endOffset, long logAppendTimeMs, long logStartOffset)
            implements AppendResult {}

    /**
     * An idempotent producer has resent batches that are already in the log, at these offsets.
     *
     * <p>If the original offsets are no longer known, {@code baseOffset} is -1, and {@code endOffset} is that of a
     * later batch of the producer. In both cases the request may be acknowledged once
     * {@link PartitionLog#durableEndOffset} reaches {@code endOffset}.
     */
    record Duplicate(long baseOffset, long endOffset, long logAppendTimeMs, long logStartOffset)
            implements AppendResult {}

    /**
     * Nothing was appended.
     *
     * @param error the error code for the client
     * @param message a description of the error; may be empty
     * @param recordErrors the errors of individual records (KIP-467); often empty
     */
    record Rejected(Errors error, String message, List<RecordError> recordErrors) implements AppendResult {
        public Rejected {
            recordErrors = List.copyOf(recordErrors);
        }

        public Rejected(Errors error, String message) {
            this(error, message, List.of());
        }
    }

    /**
     * The reason why one record was rejected.
     *
     * @param index the zero-based index of the record in the request
     */
    record RecordError(int index, String message) {}
}
