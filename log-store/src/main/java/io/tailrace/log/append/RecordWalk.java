// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import io.tailrace.log.append.PreparedAppend.Rejected;
import io.tailrace.protocol.record.Codecs;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.SnappyBlocks;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/** Iterates over the records of one untrusted batch within {@link DecompressionLimits}. */
final class RecordWalk {

    @FunctionalInterface
    interface Visitor {
        void accept(MutableRecordBatch batch, Record record);
    }

    private RecordWalk() {}

    /**
     * Passes each record to {@code visitor}.
     *
     * @param skippingValues whether keys and values of compressed records may be skipped
     * @return null on success, or the rejection if the batch is unreadable
     */
    static @Nullable Rejected over(
            RecordBatchView view,
            AppendTerms terms,
            DecompressionLimits limits,
            boolean skippingValues,
            Visitor visitor) {
        String missing = Codecs.loadFailure(view.compression());
        if (missing != null) {
            return Rejected.of(Errors.UNSUPPORTED_COMPRESSION_TYPE, missing);
        }
        int maxRecordBytes =
                limits.maxRecordBytes(terms.config().records().maxDecompressedRecordBytes(), !skippingValues);
        int compressedBytes = view.sizeInBytes();
        MutableRecordBatch batch =
                MemoryRecords.readableRecords(view.slice()).batches().iterator().next();
        try (CloseableIterator<Record> records = open(view, batch, limits, skippingValues, maxRecordBytes)) {
            long bytes = 0;
            while (records.hasNext()) {
                Record record = records.next();
                bytes += record.sizeInBytes();
                if (batch.isCompressed() && limits.exceeded(bytes)) {
                    return Rejected.of(
                            Errors.INVALID_RECORD,
                            "the batch of " + compressedBytes + " bytes decompresses to more than is allowed");
                }
                visitor.accept(batch, record);
            }
            return null;
        } catch (RuntimeException e) {
            // Catch all exceptions, because each decompressor throws its own kinds for malformed input. The error is
            // not retriable: the CRC has matched, so the producer really sent these bytes.
            return Rejected.of(Errors.INVALID_RECORD, "the records of the batch cannot be read: " + e.getMessage());
        }
    }

    private static CloseableIterator<Record> open(
            RecordBatchView view,
            MutableRecordBatch batch,
            DecompressionLimits limits,
            boolean skippingValues,
            int maxRecordBytes) {
        limits.checkHeld(SnappyBlocks.largestBytes(view));
        return skippingValues
                ? batch.skipKeyValueIterator(BufferSupplier.NO_CACHING, maxRecordBytes)
                : batch.streamingIterator(BufferSupplier.NO_CACHING, maxRecordBytes);
    }
}
