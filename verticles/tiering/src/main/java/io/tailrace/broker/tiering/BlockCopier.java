// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Checks batches of the local log, divides them into blocks, and copies them to an upload. It uses one buffer of
 * {@link ObjectWriter#BLOCK_BYTES}, whatever the size of a batch. The blocks depend only on the batches, not on the
 * segments that hold them, so all replicas produce the same ones.
 */
final class BlockCopier {
    private final List<LogSlice.OfFile> slices = new ArrayList<>();
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>();
    private final LongConsumer afterRead;
    private final RecordBatchView batch = new RecordBatchView();
    private final TransactionCheck transactions = new TransactionCheck();
    private final int sizeBytes;
    private final long expectedEnd;
    private final ByteBuffer buffer;
    private long endOffset;
    private int lastEpoch = -1;

    BlockCopier(List<ReadForUpload.Reply> reads, LongConsumer afterRead) {
        for (ReadForUpload.Reply read : reads) {
            read.records().slices().forEach(slice -> slices.add((LogSlice.OfFile) slice));
            epochs.putAll(read.epochs());
            read.aborted().forEach(transactions::add);
        }
        this.afterRead = afterRead;
        this.sizeBytes = slices.stream().mapToInt(LogSlice.OfFile::sizeBytes).sum();
        this.endOffset = reads.getFirst().records().baseOffset();
        this.expectedEnd = reads.getLast().records().endOffset();
        this.buffer = ByteBuffer.allocate(Math.min(ObjectWriter.BLOCK_BYTES, sizeBytes));
    }

    int sizeBytes() {
        return sizeBytes;
    }

    /** Returns the leader epoch of the last batch that was copied. */
    int lastEpoch() {
        return lastEpoch;
    }

    /** Copies all batches, and returns their blocks. Call it once. */
    List<ObjectIndex.Block> copyTo(ObjectStore.Upload upload) throws IOException {
        List<ObjectIndex.Block> blocks = new ArrayList<>();
        for (int position = 0; position < sizeBytes; position = blocks.getLast().endPosition()) {
            fill(position, sizeBytes);
            int firstBytes = buffer.limit() < BatchLayout.HEADER_BYTES
                    ? 0
                    : batch.at(buffer, 0).sizeInBytes();
            if (firstBytes < BatchLayout.HEADER_BYTES || firstBytes > sizeBytes - position) {
                throw corrupt();
            }
            blocks.add(
                    firstBytes <= buffer.limit()
                            ? copyWholeBatches(position, upload)
                            : copyLargeBatch(position, firstBytes, upload));
        }
        if (endOffset != expectedEnd) {
            throw corrupt();
        }
        return blocks;
    }

    private ObjectIndex.Block copyWholeBatches(int position, ObjectStore.Upload upload) throws IOException {
        long maxTimestampMs = -1;
        for (batch.over(buffer); batch.next(); ) {
            if (BatchChecks.integrity(batch) != BatchVerdict.VALID) {
                throw corrupt();
            }
            acceptHeader();
            maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp());
        }
        int length = batch.nextPosition();
        if (length == 0) {
            throw corrupt();
        }
        int crc = ObjectIndex.crc(buffer.array(), 0, length);
        upload.write(buffer.array(), length);
        return new ObjectIndex.Block(position, length, crc, endOffset, maxTimestampMs);
    }

    /** Copies a batch whose first part fills the buffer. */
    private ObjectIndex.Block copyLargeBatch(int position, int length, ObjectStore.Upload upload) throws IOException {
        if (batch.magic() != BatchLayout.CURRENT_MAGIC) {
            throw corrupt();
        }
        acceptHeader();
        long maxTimestampMs = batch.maxTimestamp();
        long expectedCrc = batch.crc();
        CRC32C ofBatch = new CRC32C();
        CRC32C ofBlock = new CRC32C();
        for (int done = 0; done < length; done += buffer.limit()) {
            if (done > 0) {
                fill(position + done, position + length);
            }
            int skipped = done == 0 ? BatchLayout.ATTRIBUTES : 0;
            ofBatch.update(buffer.array(), skipped, buffer.limit() - skipped);
            ofBlock.update(buffer.array(), 0, buffer.limit());
            upload.write(buffer.array(), buffer.limit());
        }
        if (ofBatch.getValue() != expectedCrc) {
            throw corrupt();
        }
        return new ObjectIndex.Block(position, length, (int) ofBlock.getValue(), endOffset, maxTimestampMs);
    }

    /** Checks the fields that the batch's CRC does not cover: its offset and its leader epoch. */
    private void acceptHeader() {
        Map.Entry<Long, Integer> expected = epochs.floorEntry(batch.baseOffset());
        int epoch = batch.partitionLeaderEpoch();
        if (batch.baseOffset() < endOffset || (expected != null && epoch != -1 && epoch != expected.getValue())) {
            throw corrupt();
        }
        if (!transactions.accept(batch)) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "the transaction index is corrupt near offset " + batch.baseOffset()
                            + ". If no other replica takes over, stop the node and delete the partition's .snapshot files");
        }
        lastEpoch = epoch;
        endOffset = batch.nextOffset();
    }

    /** Fills the buffer with the bytes from {@code position} on, but not beyond {@code end}. */
    private void fill(int position, int end) {
        long startNanos = System.nanoTime();
        buffer.clear().limit(Math.min(buffer.capacity(), end - position));
        int skipped = position;
        for (LogSlice.OfFile slice : slices) {
            int length = Math.min(slice.sizeBytes() - skipped, buffer.remaining());
            if (length > 0) {
                new LogSlice.OfFile(slice.file(), slice.position() + skipped, length).copyTo(buffer);
            }
            skipped = Math.max(0, skipped - slice.sizeBytes());
        }
        buffer.flip();
        afterRead.accept(System.nanoTime() - startNanos);
    }

    private StorageException corrupt() {
        return new StorageException(StorageException.Kind.CORRUPT, "the local log is corrupt near offset " + endOffset);
    }
}
