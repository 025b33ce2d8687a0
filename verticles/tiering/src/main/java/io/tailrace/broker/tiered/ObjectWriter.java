// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Uploads batches of a local segment as one remote object, and downloads the object again to verify it. It does
 * blocking I/O. Its thread must not be interrupted, because an interrupt closes the segment's file channel.
 *
 * @param leaderEpoch the epoch in which this node leads the partition
 * @param afterRead is called with the duration of each segment read, in nanoseconds; it pauses the upload if producers
 *     need the disk
 */
record ObjectWriter(ClusterFolder folder, LogFolder logFolder, RemoteLog log, int leaderEpoch, LongConsumer afterRead) {
    /**
     * The maximum size of a block, the unit in which objects are downloaded. A larger batch gets a block of its own.
     */
    static final int BLOCK_BYTES = 1 << 20;

    /**
     * Uploads and verifies the object, and returns the metadata change that appends it to the remote log.
     *
     * @throws StorageException if the local segment is corrupt or unreadable
     */
    RemoteChange.Add write(LogRead.Records records, List<AbortedTransaction> aborted, long nonce, long nowMs)
            throws IOException {
        String name = logFolder.resolve(LogFolder.leaf(records.endOffset(), leaderEpoch, nonce, records.sizeBytes()));
        LogSlice.OfFile slice = (LogSlice.OfFile) records.slices().getFirst();
        List<ObjectIndex.Block> blocks = new ArrayList<>();
        RecordBatchView batch = new RecordBatchView();
        long endOffset = records.baseOffset();
        int lastEpoch = -1;
        ObjectIndex index;
        RemoteSpan span;
        try (ObjectStore.Upload upload = folder.upload(name)) {
            ByteBuffer buffer = ByteBuffer.allocate(Math.min(BLOCK_BYTES, slice.sizeBytes()));
            for (int position = 0;
                    position < slice.sizeBytes();
                    position += blocks.getLast().bytes()) {
                long startNanos = System.nanoTime();
                ByteBuffer bytes = readBatches(slice, position, buffer);
                afterRead.accept(System.nanoTime() - startNanos);
                long maxTimestampMs = -1;
                for (batch.over(bytes); batch.next(); endOffset = batch.nextOffset()) {
                    if (BatchChecks.integrity(batch) != BatchVerdict.VALID || batch.baseOffset() < endOffset) {
                        throw corrupt(position);
                    }
                    maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp());
                    lastEpoch = batch.partitionLeaderEpoch();
                }
                int length = batch.nextPosition();
                int crc = ObjectIndex.crc(bytes.array(), 0, length);
                blocks.add(new ObjectIndex.Block(position, length, crc, endOffset, maxTimestampMs));
                upload.write(bytes.array(), length);
            }
            if (endOffset != records.endOffset()) {
                throw corrupt(slice.sizeBytes());
            }
            long newestMs =
                    blocks.stream().mapToLong(ObjectIndex.Block::maxTimestampMs).reduce(-1, Math::max);
            index = new ObjectIndex(
                    log.endOffset(), newestMs < 0 ? nowMs : newestMs, blocks, aborted, log.nextSiblings());
            byte[] encoded = index.encode();
            upload.write(encoded, encoded.length);
            upload.finish();
            span = index.span(new RemoteSpan.ObjectRef(leaderEpoch, nonce, slice.sizeBytes(), encoded.length), 0);
        }
        folder.verify(name, index, span.object());
        return new RemoteChange.Add(log.generation(), span, log.nextSiblings(), lastEpoch);
    }

    /**
     * Reads from {@code position} on, and returns a buffer that contains at least one whole batch. That is
     * {@code buffer}, unless the first batch is too large for it.
     */
    private ByteBuffer readBatches(LogSlice.OfFile slice, int position, ByteBuffer buffer) {
        int left = slice.sizeBytes() - position;
        read(slice, position, buffer.clear().limit(Math.min(buffer.capacity(), left)));
        int firstBytes = left < BatchLayout.HEADER_BYTES
                ? 0
                : new RecordBatchView().at(buffer, 0).sizeInBytes();
        if (firstBytes < BatchLayout.HEADER_BYTES || firstBytes > left) {
            throw corrupt(position);
        }
        return firstBytes <= buffer.limit() ? buffer : read(slice, position, ByteBuffer.allocate(firstBytes));
    }

    private static ByteBuffer read(LogSlice.OfFile slice, int position, ByteBuffer target) {
        new LogSlice.OfFile(slice.file(), slice.position() + position, target.remaining()).copyTo(target);
        return target.flip();
    }

    private StorageException corrupt(int position) {
        return new StorageException(
                StorageException.Kind.CORRUPT,
                "the local log is corrupt about " + position + " bytes after offset " + log.endOffset());
    }
}
