// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.append.DecompressionLimits;
import io.tailrace.log.segment.BatchHit;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.Segments;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.SnappyBlocks;
import java.util.Optional;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/**
 * Finds offsets by timestamp for ListOffsets. Such requests are rare, so it reads and decompresses the matching batch,
 * skipping keys and values.
 *
 * <p>A stored batch may be malformed, if it was appended without validating its records. The search then returns the
 * first offset of that batch, and leaves the error to the consumer.
 */
public final class TimeSearch {

    private TimeSearch() {}

    /** Returns the first record in {@code [from, to)} whose timestamp is at least {@code timestampMs}. */
    static Optional<TimestampedOffset> firstAtOrAfter(
            Segments segments, long timestampMs, long fromInclusive, long toExclusive) {
        for (Segment segment : segments.all()) {
            if (segment.maxTimestampMs() < timestampMs || segment.endOffset() <= fromInclusive) {
                continue;
            }
            // Loop, because a batch can match by its maximum timestamp although all of its matching records lie below
            // the start offset.
            long from = Math.max(fromInclusive, segment.baseOffset());
            while (true) {
                Optional<BatchHit> hit = segment.firstBatchAtOrAfter(timestampMs, from);
                if (hit.isEmpty() || hit.get().baseOffset() >= toExclusive) {
                    break;
                }
                Optional<TimestampedOffset> record = inBatch(hit.get(), timestampMs, fromInclusive, toExclusive);
                if (record.isPresent()) {
                    return record;
                }
                from = hit.get().endOffset();
            }
        }
        return Optional.empty();
    }

    /** Returns the first record with the greatest timestamp of the log. */
    static Optional<TimestampedOffset> latest(Segments segments, long fromInclusive) {
        Segment best = null;
        for (Segment segment : segments.all()) {
            boolean isRead = segment.endOffset() > fromInclusive;
            if (isRead
                    && segment.maxTimestampMs() >= 0
                    && (best == null || segment.maxTimestampMs() > best.maxTimestampMs())) {
                best = segment;
            }
        }
        return best == null
                ? Optional.empty()
                : firstAtOrAfter(segments, best.maxTimestampMs(), fromInclusive, Long.MAX_VALUE);
    }

    /** Returns the batch's first record in {@code [from, to)} whose timestamp is at least {@code timestampMs}. */
    public static Optional<TimestampedOffset> inBatch(
            BatchHit hit, long timestampMs, long fromInclusive, long toExclusive) {
        MutableRecordBatch batch =
                MemoryRecords.readableRecords(hit.bytes()).batches().iterator().next();
        try (CloseableIterator<Record> records = records(hit, batch)) {
            while (records.hasNext()) {
                Record record = records.next();
                if (record.offset() >= toExclusive) {
                    return Optional.empty();
                }
                if (record.timestamp() >= timestampMs && record.offset() >= fromInclusive) {
                    return Optional.of(
                            new TimestampedOffset(record.offset(), record.timestamp(), batch.partitionLeaderEpoch()));
                }
            }
        } catch (RuntimeException unreadable) {
            return Optional.of(new TimestampedOffset(
                    Math.max(hit.baseOffset(), fromInclusive), batch.maxTimestamp(), batch.partitionLeaderEpoch()));
        }
        return Optional.empty();
    }

    private static CloseableIterator<Record> records(BatchHit hit, MutableRecordBatch batch) {
        DecompressionLimits.DEFAULT.checkHeld(SnappyBlocks.largestBytes(
                new RecordBatchView().at(hit.bytes(), hit.bytes().position())));
        return batch.skipKeyValueIterator(BufferSupplier.NO_CACHING);
    }
}
