// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.partitions.RemoteBatches;
import io.tailrace.log.LogSlice;
import io.tailrace.log.TimeSearch;
import io.tailrace.log.TimestampedOffset;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.segment.BatchHit;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A block of a remote object that was downloaded to a local file. The file holds the block's batches, followed by a
 * table of their positions.
 *
 * <p>The file is unlinked at once, so its space is freed when the last reference is released, or the process crashes.
 * All methods do blocking I/O.
 */
record CachedBlock(SharedFile file, int recordBytes, int tableBytes) {
    /** Downloads adjacent blocks of an object, each into its own cache file. */
    static List<CachedBlock> download(
            ClusterFolder folder, String object, List<ObjectIndex.Block> blocks, Disk disk, Path path)
            throws IOException {
        List<CachedBlock> written = new ArrayList<>();
        boolean isComplete = false;
        try {
            folder.read(object, blocks, (block, position, bytes) -> {
                if (position == 0) {
                    ByteBuffer table = bytes.remaining() == block.bytes()
                            ? RemoteBatches.tableOf(bytes.duplicate())
                            : RemoteBatches.tableOf(new RecordBatchView().at(bytes, 0));
                    DiskFile file = disk.open(path, Disk.OpenMode.TRUNCATE);
                    written.add(new CachedBlock(new SharedFile(file), block.bytes(), table.remaining()));
                    disk.delete(path);
                    file.write(table, block.bytes());
                }
                written.getLast().file.file().write(bytes, position);
            });
            isComplete = true;
            return written;
        } finally {
            if (!isComplete) {
                written.forEach(block -> block.file.release());
            }
        }
    }

    /** Loads the batches into the page cache and returns them. The result holds its own reference to the file. */
    RemoteBatches open(List<AbortedTransaction> aborted) {
        ByteBuffer table = read(recordBytes, tableBytes);
        file.file().load(0, recordBytes);
        return new RemoteBatches(file.retain(), table, aborted);
    }

    /** Returns the first record at or after {@code fromOffset} whose timestamp is at least {@code timestampMs}. */
    Optional<TimestampedOffset> search(long timestampMs, long fromOffset) {
        RecordBatchView batch = new RecordBatchView().over(read(0, recordBytes));
        Optional<TimestampedOffset> found = Optional.empty();
        while (found.isEmpty() && batch.next()) {
            if (batch.maxTimestamp() >= timestampMs && batch.nextOffset() > fromOffset) {
                BatchHit hit = new BatchHit(batch.baseOffset(), batch.nextOffset(), batch.slice());
                found = TimeSearch.inBatch(hit, timestampMs, fromOffset, Long.MAX_VALUE);
            }
        }
        return found;
    }

    private ByteBuffer read(int position, int length) {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        new LogSlice.OfFile(file, position, length).copyTo(bytes);
        return bytes.flip();
    }
}
