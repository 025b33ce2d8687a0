// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.append.DecompressionLimits;
import io.tailrace.log.append.RecordCursor;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/**
 * Rewrites a batch with only the records that compaction retains. The result is the same as that of
 * {@code MemoryRecords.filterTo}, but needs less heap: instead of all retained records, this class holds one bit per
 * record and the compressed output.
 */
final class BatchRewriter {

    static final long NO_HORIZON = -1;

    private final RecordBatchView batch;
    private final BitSet retained = new BitSet();
    private long firstTimestamp;
    private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

    BatchRewriter(RecordBatchView batch) {
        this.batch = batch;
    }

    /** Marks the record at {@code index} as retained. Indexes must increase from call to call. */
    void add(int index, long timestamp) {
        if (retained.isEmpty()) {
            firstTimestamp = effective(timestamp);
        }
        retained.set(index);
        maxTimestamp = Math.max(maxTimestamp, effective(timestamp));
    }

    int count() {
        return retained.cardinality();
    }

    private long effective(long timestamp) {
        return batch.timestampType() == TimestampType.LOG_APPEND_TIME ? batch.maxTimestamp() : timestamp;
    }

    /**
     * Returns the batch with only the retained records, or the original bytes if nothing changes.
     *
     * @param horizonMs the time after which its tombstones may be removed, or {@link #NO_HORIZON}
     * @throws RecordTooLargeException if the records compress so much worse than before that they do not fit into
     *     memory
     */
    ByteBuffer write(RecordCursor cursor, long horizonMs) {
        boolean hasHorizon = horizonMs != NO_HORIZON;
        if (count() == batch.recordCount() && hasHorizon == batch.hasDeleteHorizon()) {
            return batch.slice();
        }
        long baseTimestamp = hasHorizon ? horizonMs : firstTimestamp;
        ByteBuffer bytes = compress(cursor, baseTimestamp);
        bytes.put(0, batch.buffer(), batch.position(), BatchLayout.HEADER_BYTES)
                .putInt(BatchLayout.LENGTH, bytes.limit() - BatchLayout.PREFIX_BYTES)
                .putShort(BatchLayout.ATTRIBUTES, (short)
                        (batch.attributes() | (hasHorizon ? BatchLayout.DELETE_HORIZON_MASK : 0)))
                .putLong(BatchLayout.BASE_TIMESTAMP, baseTimestamp)
                .putLong(BatchLayout.MAX_TIMESTAMP, maxTimestamp)
                .putInt(BatchLayout.RECORD_COUNT, count());
        return bytes.putInt(
                BatchLayout.CRC, (int) new RecordBatchView().at(bytes, 0).computeCrc());
    }

    /** Returns the compressed retained records, preceded by space for the header. */
    private ByteBuffer compress(RecordCursor cursor, long baseTimestamp) {
        long maxBytes = Math.max(2L * batch.sizeInBytes(), DecompressionLimits.DEFAULT.maxHeldBytes() / 2);
        ByteBufferOutputStream bytes = new ByteBufferOutputStream(batch.sizeInBytes());
        bytes.position(BatchLayout.HEADER_BYTES);
        try (OutputStream out = Compression.of(batch.compression()).build().wrapForOutput(bytes, batch.magic());
                RecordCursor record = cursor.open(batch)) {
            RecordCursor.Sink sink = (part, from, length) -> {
                if (bytes.position() > maxBytes) {
                    throw new RecordTooLargeException("the batch at offset " + batch.baseOffset() + " grows beyond "
                            + maxBytes + " bytes when it is compressed again; give this node more heap");
                }
                try {
                    out.write(part, from, length);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            };
            for (int index = 0; index < retained.length() && record.next(); index++) {
                if (retained.get(index)) {
                    record.copyTo(effective(record.timestamp()) - baseTimestamp, sink);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.buffer().flip();
    }

    /** Returns a batch without records that keeps the offsets and the producer of {@code batch}. */
    static ByteBuffer emptyHeader(RecordBatchView batch) {
        ByteBuffer header = ByteBuffer.allocate(BatchLayout.HEADER_BYTES);
        DefaultRecordBatch.writeEmptyHeader(
                header,
                batch.magic(),
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.baseOffset(),
                batch.lastOffset(),
                batch.partitionLeaderEpoch(),
                batch.timestampType(),
                batch.maxTimestamp(),
                batch.isTransactional(),
                batch.isControl());
        return header.flip();
    }
}
