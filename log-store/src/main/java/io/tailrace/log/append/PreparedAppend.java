// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import io.tailrace.log.AppendResult.RecordError;
import io.tailrace.protocol.record.BatchVerdict;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** The result of {@link AppendPreparation#prepare}. */
public sealed interface PreparedAppend {

    /**
     * Valid batches with assigned offsets, ready to be written.
     *
     * @param batches the original buffer, or a new one if the batch was recompressed
     * @param firstOffset the offset of the first record
     * @param lastOffset the offset of the last record, inclusive
     * @param maxTimestamp the greatest timestamp of all batches, or -1
     * @param offsetOfMaxTimestamp the last offset of the first batch with that timestamp, for the time index
     * @param batchCount at least 1
     * @param logAppendTimeMs the broker's timestamp, or -1 if the producer's timestamps are kept
     */
    record Ready(
            ByteBuffer batches,
            long firstOffset,
            long lastOffset,
            long maxTimestamp,
            long offsetOfMaxTimestamp,
            int batchCount,
            long logAppendTimeMs)
            implements PreparedAppend {

        /** The log end offset after the append. */
        public long endOffset() {
            return lastOffset + 1;
        }
    }

    /**
     * Replicated batches that start below the log end offset, or whose offsets decrease.
     *
     * @param expectedOffset the lowest valid offset
     * @param firstOffset the base offset of the invalid batch
     * @param lastOffset the last offset of that batch, inclusive
     */
    record OutOfPlace(long expectedOffset, long firstOffset, long lastOffset) implements PreparedAppend {}

    /**
     * Invalid batches, which must not be appended.
     *
     * @param error the error code for the client
     * @param message the error message for the client
     * @param recordErrors the errors of individual records (KIP-467)
     */
    record Rejected(Errors error, String message, List<RecordError> recordErrors) implements PreparedAppend {

        public Rejected {
            recordErrors = List.copyOf(recordErrors);
        }

        static Rejected of(Errors error, String message) {
            return new Rejected(error, message, List.of());
        }

        static Rejected of(BatchVerdict verdict) {
            return of(verdict.error(), verdict.message());
        }
    }
}
