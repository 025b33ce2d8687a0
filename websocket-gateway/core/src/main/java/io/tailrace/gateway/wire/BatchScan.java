// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.cluster.bus.Read.AbortedTransaction;
import io.tailrace.gateway.session.Position;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.RecordView;
import io.tailrace.protocol.record.SnappyBlocks;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Iterates over the committed records of stored batches. It decompresses them, and skips records before the position,
 * transaction markers and aborted records.
 *
 * <p>It decompresses record by record, so a small batch that expands to gigabytes costs only as much as is read. An
 * instance scans one read of the log, on a worker thread.
 */
public final class BatchScan {

    private static final Logger LOG = LoggerFactory.getLogger(BatchScan.class);

    /**
     * The maximum size of a decompressed record; a larger one is skipped with the rest of its batch. It is a small
     * fraction of the heap, because several records are in memory at a time, each in several encodings.
     */
    public static final int MAX_RECORD_BYTES = Math.clamp(Runtime.getRuntime().maxMemory() / 32, 8 << 20, 1 << 28);

    private final BufferSupplier buffers = BufferSupplier.create();
    private final FramedRecord.Wrapper frames = new FramedRecord.Wrapper();
    private final Committed committed;
    private Position position;

    /** The next offset that the visitor needs. */
    private long wanted;

    /**
     * Creates a scan that starts at the given position.
     *
     * @param aborted the aborted transactions that the read of the log returned
     */
    public BatchScan(Position from, List<AbortedTransaction> aborted) {
        this.position = from;
        this.committed = new Committed(aborted);
    }

    /** Receives records in offset order. */
    public interface Visitor {

        /**
         * Handles one record. Returns false to reject it and stop the scan, whose position then stays before this
         * record.
         */
        boolean visit(Record record);

        /**
         * Returns the lowest offset, at or after the given one, whose record the visitor needs. The scan skips the
         * records in between.
         */
        default long firstWanted(long offset) {
            return offset;
        }
    }

    /**
     * Returns where a later scan would continue: after the last record that the visitor accepted, and after any offsets
     * that were skipped since.
     */
    public Position position() {
        return position;
    }

    /**
     * Passes the committed records of the batches to the visitor. Returns false if the visitor stopped the scan before
     * the end.
     */
    public boolean run(ByteBuffer batches, Visitor visitor) {
        RecordBatchView view = new RecordBatchView().over(batches);
        for (RecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
            view.next();
            if (batch.lastOffset() < position.offset()) {
                continue;
            }
            if (!committed.hides(batch) && !run(batch, view, visitor)) {
                return false;
            }
            position = new Position(batch.nextOffset(), batch.partitionLeaderEpoch());
        }
        return true;
    }

    private boolean run(RecordBatch batch, RecordBatchView view, Visitor visitor) {
        wanted = visitor.firstWanted(Math.max(position.offset(), batch.baseOffset()));
        if (wanted > batch.lastOffset()) {
            return true;
        }
        try {
            return batch.isCompressed() ? runCompressed(batch, view, visitor) : runUncompressed(view, visitor);
        } catch (InvalidRecordException tooLarge) {
            LOG.warn(
                    "HTTP clients do not get the records from offset {} to {}: {}. A larger heap (TAILRACE_HEAP) unpacks larger records",
                    position.offset(),
                    batch.lastOffset(),
                    tooLarge.getMessage());
            return true;
        }
    }

    private boolean runUncompressed(RecordBatchView batch, Visitor visitor) {
        long last = batch.lastOffset();
        for (RecordView record = new RecordView(batch); wanted <= last && record.next(); ) {
            if (record.offset() >= wanted && !visit(record.toRecord(), batch.partitionLeaderEpoch(), visitor)) {
                return false;
            }
        }
        return true;
    }

    private boolean runCompressed(RecordBatch batch, RecordBatchView view, Visitor visitor) {
        SnappyBlocks.check(view);
        long last = batch.lastOffset();
        try (CloseableIterator<Record> records = batch.streamingIterator(buffers, MAX_RECORD_BYTES)) {
            while (wanted <= last && records.hasNext()) {
                Record record = records.next();
                if (record.offset() >= wanted && !visit(record, batch.partitionLeaderEpoch(), visitor)) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean visit(Record record, int epoch, Visitor visitor) {
        if (!visitor.visit(frames.wrap(record))) {
            return false;
        }
        position = new Position(record.offset() + 1, epoch);
        wanted = visitor.firstWanted(position.offset());
        return true;
    }
}
