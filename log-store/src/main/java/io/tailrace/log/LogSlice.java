// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import java.nio.ByteBuffer;

/** A contiguous range of whole record batches, in offset order. */
public sealed interface LogSlice {

    int sizeBytes();

    /**
     * Copies the whole slice into {@code target}, which must have room for it. Any thread may call this until the slice
     * is released.
     */
    void copyTo(ByteBuffer target);

    /** Releases the underlying file or buffer. Call it once, from any thread, and do not use the slice afterwards. */
    void release();

    /**
     * A slice in a segment file. It can be sent without copying, by {@code transferTo} on
     * {@code file.file().channel()}.
     *
     * @param file holds one reference for this slice
     * @param position the byte position in the file
     */
    record OfFile(SharedFile file, long position, int sizeBytes) implements LogSlice {
        @Override
        public void copyTo(ByteBuffer target) {
            ByteBuffer window = target.slice(target.position(), sizeBytes);
            if (file.file().read(window, position) != sizeBytes) {
                throw new StorageException(Kind.CORRUPT, "a segment file is shorter than expected");
            }
            target.position(target.position() + sizeBytes);
        }

        @Override
        public void release() {
            file.release();
        }
    }

    /**
     * A slice whose bytes are in memory.
     *
     * @param bytes read-only; position and limit frame the slice
     * @param lease releases the memory for reuse
     * @param isBorrowed true if the bytes are those of a producer's request. They were checked at the append, and the
     *     producer gets no response until the slice is released
     */
    record OfMemory(ByteBuffer bytes, Runnable lease, boolean isBorrowed) implements LogSlice {

        public OfMemory(ByteBuffer bytes, Runnable lease) {
            this(bytes, lease, false);
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public void copyTo(ByteBuffer target) {
            target.put(bytes.duplicate());
        }

        @Override
        public void release() {
            lease.run();
        }
    }
}
