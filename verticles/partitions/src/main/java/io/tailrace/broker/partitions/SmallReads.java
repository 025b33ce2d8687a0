// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.StorageException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Copies the records of small reads to the heap, on the shard's thread. A file region divides a response into three
 * system calls and three packets, each of which wakes the client. With a copy, the whole response leaves in one write,
 * and the event loop needs no file.
 *
 * <p>The copies of a shard are limited to {@value #MAX_HELD_BYTES} bytes. Beyond that, reads return file regions.
 */
final class SmallReads {

    static final int MAX_READ_BYTES = 16 << 10;
    static final int MAX_HELD_BYTES = 2 << 20;

    /** The size of the copies that are not released yet. Any thread releases them. */
    private final AtomicInteger heldBytes = new AtomicInteger();

    /** Takes ownership of the records, and returns them or their copy. */
    LogRead.Records copyIfSmall(LogRead.Records records) {
        int size = records.sizeBytes();
        if (size > MAX_READ_BYTES || heldBytes.get() + size > MAX_HELD_BYTES) {
            return records;
        }
        ByteBuffer bytes = ByteBuffer.allocate(size);
        try {
            records.slices().forEach(slice -> slice.copyTo(bytes));
        } catch (StorageException unreadable) {
            return records; // the reader gets the same failure, and handles it as for a large read
        }
        records.release();
        heldBytes.addAndGet(size);
        LogSlice copy = new LogSlice.OfMemory(bytes.flip(), () -> heldBytes.addAndGet(-size));
        return new LogRead.Records(List.of(copy), size, records.baseOffset(), records.endOffset());
    }
}
