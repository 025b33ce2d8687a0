// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.IntactBatches;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads one sealed segment for compaction, in chunks of whole batches. It opens its own file descriptor, because the
 * shard may delete or replace the file meanwhile. It checks every CRC, because a rewritten batch gets a new CRC, which
 * would hide any damage. It checks the offsets too, because they decide which record of a key survives.
 */
final class SourceReader implements AutoCloseable {

    /** The read size. The buffer grows for a larger batch, up to the size of the segment. */
    private static final int CHUNK_BYTES = 1 << 20;

    private final Path path;
    private final DiskFile file;
    private final long size;
    private final long endOffset;
    private final RecordBatchView batch = new RecordBatchView();
    private ByteBuffer chunk = ByteBuffer.allocate(0);
    private long position;
    private long nextOffset;

    SourceReader(Disk disk, Path directory, SealedSegment segment) {
        path = directory.resolve(SegmentFiles.name(segment.baseOffset(), SegmentFiles.LOG));
        file = disk.open(path, Disk.OpenMode.READ);
        size = segment.sizeBytes();
        nextOffset = segment.baseOffset();
        endOffset = segment.endOffset();
    }

    /**
     * Returns the next whole, validated batches, or an empty buffer at the end. The buffer is valid until the next
     * call.
     */
    ByteBuffer next() {
        if (position == size) {
            return chunk.clear().limit(0);
        }
        int wanted = (int) Math.min(CHUNK_BYTES, size - position);
        read(wanted);
        batch.over(chunk);
        if (!batch.next()) {
            read(sizeOfFirstBatch());
            batch.over(chunk);
            if (!batch.next()) {
                throw corrupt("invalid batch header");
            }
        }
        boolean overlaps = batch.baseOffset() < nextOffset;
        int wholeBytes = batch.nextPosition();
        while (batch.next()) {
            wholeBytes = batch.nextPosition();
        }
        IntactBatches intact = IntactBatches.of(chunk.limit(wholeBytes), nextOffset, endOffset);
        if (intact.isDamaged() || overlaps) {
            position += intact.isDamaged() ? intact.sizeBytes() : 0;
            throw corrupt(intact.isDamaged() ? intact.damage() : "offsets are out of order");
        }
        nextOffset = intact.nextOffset();
        position += chunk.limit();
        return chunk;
    }

    private void read(int bytes) {
        if (chunk.capacity() < bytes) {
            chunk = ByteBuffer.allocate(bytes);
        }
        chunk.clear().limit(bytes);
        file.read(chunk, position);
        chunk.flip();
    }

    private int sizeOfFirstBatch() {
        long length = chunk.limit() < BatchLayout.HEADER_BYTES
                ? -1
                : BatchLayout.PREFIX_BYTES + (long) chunk.getInt(BatchLayout.LENGTH);
        if (length < BatchLayout.HEADER_BYTES || length > size - position) {
            throw corrupt("invalid batch header");
        }
        return (int) length;
    }

    private StorageException corrupt(String what) {
        return new StorageException(Kind.CORRUPT, what + " at " + position + " of " + path);
    }

    @Override
    public void close() {
        file.close();
    }
}
