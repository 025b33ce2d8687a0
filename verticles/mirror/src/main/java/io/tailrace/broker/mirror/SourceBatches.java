// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The complete batches that a fetch returned for one partition, ready to append. Batches in message format v2 are not
 * re-encoded.
 *
 * @param lastEpoch the leader epoch of the last batch
 * @param highestProducerId the highest producer id in the batches, or -1
 * @param hasGap whether compaction has removed a record at or after the fetched offset
 */
record SourceBatches(
        ByteBuffer bytes, long firstOffset, long endOffset, int lastEpoch, long highestProducerId, boolean hasGap) {
    /** Returns true if {@link #of} must decompress and convert records of Kafka before 0.11. */
    static boolean hasOldFormat(MemoryRecords records) {
        for (RecordBatch batch : records.batches()) {
            if (batch.magic() < RecordBatch.MAGIC_VALUE_V2) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the whole batches of a fetch, or empty if there is none.
     *
     * @param fromOffset the fetch offset
     * @param epochBefore the leader epoch of the local log's last batch, or -1. Batches with a missing or lower epoch
     *     get this one, because replicas need epochs that never decrease
     */
    static Optional<SourceBatches> of(MemoryRecords records, long fromOffset, int epochBefore) {
        ByteBuffer bytes = hasOldFormat(records) ? converted(records, fromOffset) : records.buffer();
        RecordBatchView batch = new RecordBatchView().over(bytes);
        long first = -1;
        long end = -1;
        long producerId = -1;
        int epoch = Math.max(0, epochBefore);
        int limit = 0;
        boolean hasGap = false;
        while (batch.next()) {
            epoch = Math.max(epoch, batch.partitionLeaderEpoch());
            batch.setPartitionLeaderEpoch(epoch);
            hasGap |= batch.baseOffset() > Math.max(end, fromOffset) || batch.recordCount() <= batch.lastOffsetDelta();
            first = first < 0 ? batch.baseOffset() : first;
            end = batch.nextOffset();
            producerId = Math.max(producerId, batch.producerId());
            limit = batch.nextPosition();
        }
        return first < 0
                ? Optional.empty()
                : Optional.of(new SourceBatches(
                        bytes.duplicate().limit(limit).slice(), first, end, epoch, producerId, hasGap));
    }

    /**
     * Converts batches of old message formats to v2. Each old batch becomes exactly one new batch, so that the result
     * is the same on every node.
     */
    private static ByteBuffer converted(MemoryRecords records, long fromOffset) {
        List<ByteBuffer> batches = new ArrayList<>();
        int position = 0;
        for (RecordBatch batch : records.batches()) {
            batches.add(
                    batch.magic() < RecordBatch.MAGIC_VALUE_V2
                            ? converted(batch, fromOffset)
                            : records.buffer().slice().slice(position, batch.sizeInBytes()));
            position += batch.sizeInBytes();
        }
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(all::put);
        return all.flip();
    }

    private static ByteBuffer converted(RecordBatch old, long fromOffset) {
        old.ensureValid();
        List<Record> kept = new ArrayList<>();
        old.forEach(kept::add);
        kept.removeIf(record -> record.offset() < fromOffset);
        if (kept.isEmpty()) {
            return ByteBuffer.allocate(0);
        }
        boolean hasAppendTime = old.timestampType() == TimestampType.LOG_APPEND_TIME;
        try (MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(old.sizeInBytes()),
                RecordBatch.MAGIC_VALUE_V2,
                Compression.of(old.compressionType()).build(),
                hasAppendTime ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
                kept.getFirst().offset(),
                hasAppendTime ? old.maxTimestamp() : RecordBatch.NO_TIMESTAMP)) {
            kept.forEach(builder::append);
            return builder.build().buffer();
        }
    }
}
