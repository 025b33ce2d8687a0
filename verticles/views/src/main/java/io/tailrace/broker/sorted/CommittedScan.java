// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.sorted;

import io.tailrace.cluster.bus.Read;
import io.tailrace.gateway.batch.BatchScan;
import io.tailrace.gateway.batch.Committed;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.SnappyBlocks;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Visits the committed records of one successful read. Unlike the gateway's scans it omits nothing, and it notices where
 * the log lacks offsets.
 */
public final class CommittedScan {

    /** The size of decompressed records at which a scan stops. */
    private static final int MAX_UNPACKED_BYTES = 4 << 20;

    /** The heap that a visitor needs for a record besides its bytes. Tiny records compress by the hundred thousand. */
    private static final int RECORD_OVERHEAD_BYTES = 500;

    private long offset;
    private int leaderEpoch;
    private boolean hasGap;
    private long unpackedBytes;
    private @Nullable RecordBatch batch;

    /** @param leaderEpoch that of the batch before the offset, or -1 */
    public CommittedScan(long offset, int leaderEpoch) {
        this.offset = offset;
        this.leaderEpoch = leaderEpoch;
    }

    /**
     * @param batches a copy of the result's records
     * @param visitor returns false to stop after its record
     * @throws InvalidRecordException if a record is malformed, or too large for this heap
     */
    public void run(Read.Result result, ByteBuffer batches, Predicate<Record> visitor) {
        if (!batches.hasRemaining() && result.lastStableOffset() > offset) {
            hasGap = true;
            offset = result.lastStableOffset();
            leaderEpoch = RecordBatch.NO_PARTITION_LEADER_EPOCH;
        }
        Committed committed = new Committed(Objects.requireNonNullElse(result.aborted(), List.of()));
        RecordBatchView view = new RecordBatchView().over(batches);
        BufferSupplier buffers = BufferSupplier.create();
        for (RecordBatch next : MemoryRecords.readableRecords(batches).batches()) {
            view.next();
            boolean isHidden = committed.hides(next);
            if (next.nextOffset() <= offset) {
                continue;
            }
            batch = next;
            hasGap |= next.baseOffset() > offset || view.recordCount() < next.nextOffset() - next.baseOffset();
            if (!isHidden && !visit(next, view, buffers, visitor)) {
                return;
            }
            skipBatch();
        }
    }

    private boolean visit(RecordBatch next, RecordBatchView view, BufferSupplier buffers, Predicate<Record> visitor) {
        if (next.isCompressed()) {
            SnappyBlocks.check(view);
        }
        try (CloseableIterator<Record> records = next.streamingIterator(buffers, BatchScan.MAX_RECORD_BYTES)) {
            while (records.hasNext()) {
                Record record = records.next();
                if (record.offset() >= offset) {
                    offset = record.offset() + 1;
                    leaderEpoch = next.partitionLeaderEpoch();
                    unpackedBytes += next.isCompressed() ? record.sizeInBytes() + RECORD_OVERHEAD_BYTES : 0;
                    if (!visitor.test(record) || unpackedBytes > MAX_UNPACKED_BYTES) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /** Moves to the end of the batch at which {@link #run} has thrown. */
    public void skipBatch() {
        RecordBatch last = Objects.requireNonNull(batch);
        offset = last.nextOffset();
        leaderEpoch = last.partitionLeaderEpoch();
    }

    /** Returns the offset after the last visited record, and after the hidden ones that follow it. */
    public long offset() {
        return offset;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns true if records have been removed from the scanned range or from its batches. */
    public boolean hasGap() {
        return hasGap;
    }
}
