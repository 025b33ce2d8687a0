// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SteadyFile;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.log.txn.AbortedTransactions;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Writes the output segment of a compaction pass: the batches as they arrive, and the indexes at the end. All file
 * names end in {@code .cleaned}, so readers ignore them and recovery deletes them. The indexes have the usual layout.
 */
final class CleanedSegment {

    private static final int OFFSET_ENTRY_BYTES = 8;
    private static final int TIME_ENTRY_BYTES = 12;

    private final Disk disk;
    private final Path directory;
    private final long baseOffset;
    private final int indexIntervalBytes;
    private final SteadyFile log;
    private final RecordBatchView batch = new RecordBatchView();
    private final AbortedTransactions aborted = new AbortedTransactions();
    private ByteBuffer offsets = ByteBuffer.allocate(64 * OFFSET_ENTRY_BYTES);
    private ByteBuffer times = ByteBuffer.allocate(64 * TIME_ENTRY_BYTES);
    private long sizeBytes;
    private int bytesSinceIndexEntry;
    private long maxTimestampMs = -1;
    private long maxTimestampOffset = -1;
    private long lastIndexedTimestampMs = -1;

    CleanedSegment(Disk disk, Path directory, long baseOffset, int indexIntervalBytes) {
        this.disk = disk;
        this.directory = directory;
        this.baseOffset = baseOffset;
        this.indexIntervalBytes = indexIntervalBytes;
        this.log = new SteadyFile(open(SegmentFiles.LOG));
    }

    private DiskFile open(String suffix) {
        return disk.open(
                directory.resolve(SegmentFiles.name(baseOffset, suffix + SegmentFiles.CLEANED)),
                Disk.OpenMode.TRUNCATE);
    }

    /** Adds whole batches, from position to limit. */
    void append(ByteBuffer batches) {
        batch.over(batches);
        long position = sizeBytes;
        while (batch.next()) {
            index(position);
            position += batch.sizeInBytes();
        }
        log.write(batches, sizeBytes);
        sizeBytes = position;
    }

    private void index(long position) {
        // Skip empty batches: a timestamp search must not end at a batch without records.
        if (batch.maxTimestamp() > maxTimestampMs && batch.recordCount() > 0) {
            maxTimestampMs = batch.maxTimestamp();
            maxTimestampOffset = batch.lastOffset();
        }
        if (bytesSinceIndexEntry > indexIntervalBytes) {
            offsets = withRoom(offsets, OFFSET_ENTRY_BYTES);
            offsets.putInt((int) (batch.lastOffset() - baseOffset)).putInt((int) position);
            indexTime();
            bytesSinceIndexEntry = 0;
        }
        bytesSinceIndexEntry += batch.sizeInBytes();
    }

    private void indexTime() {
        if (maxTimestampMs > lastIndexedTimestampMs) {
            times = withRoom(times, TIME_ENTRY_BYTES);
            times.putLong(maxTimestampMs).putInt((int) (maxTimestampOffset - baseOffset));
            lastIndexedTimestampMs = maxTimestampMs;
        }
    }

    private static ByteBuffer withRoom(ByteBuffer buffer, int bytes) {
        return buffer.remaining() >= bytes
                ? buffer
                : ByteBuffer.allocate(buffer.capacity() * 2).put(buffer.flip());
    }

    void keep(AbortedTransaction transaction) {
        aborted.append(transaction);
    }

    long sizeBytes() {
        return sizeBytes;
    }

    /**
     * Writes the indexes and syncs all files. The directory is not synced here; {@link SegmentSwap} does that when it
     * renames them.
     */
    void seal() {
        indexTime();
        log.sync();
        log.close();
        write(SegmentFiles.OFFSET_INDEX, offsets.flip());
        write(SegmentFiles.TIME_INDEX, times.flip());
        if (!aborted.isEmpty()) {
            write(SegmentFiles.TRANSACTION_INDEX, aborted.encode());
        }
    }

    private void write(String suffix, ByteBuffer content) {
        try (DiskFile file = open(suffix)) {
            file.write(content, 0);
            file.sync();
        }
    }

    /** Deletes the files of an unfinished segment. */
    void abandon() {
        log.close();
        SegmentSwap.discard(disk, directory, baseOffset);
    }
}
