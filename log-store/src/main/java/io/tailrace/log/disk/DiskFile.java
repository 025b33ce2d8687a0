// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Optional;

/**
 * An open file. Positions and lengths are in bytes. Any thread may read it or call {@link #sync}, but only one thread
 * may change it.
 */
public interface DiskFile extends AutoCloseable {

    /** Returns the file's length, including unsynced writes. */
    long size();

    /**
     * Writes the remaining bytes of {@code buffers[0, count)} at {@code position}, with one gathering system call if
     * possible. Direct buffers are not copied. Either all bytes are written, or this throws and the bytes from
     * {@code position} on are undefined.
     */
    void write(ByteBuffer[] buffers, int count, long position);

    /** Like {@link #write(ByteBuffer[], int, long)} for one buffer. */
    default void write(ByteBuffer buffer, long position) {
        write(new ByteBuffer[] {buffer}, 1, position);
    }

    /**
     * Reads from {@code position} until {@code target} is full or the file ends. Returns the number of bytes read,
     * which is 0 at or past the end.
     */
    int read(ByteBuffer target, long position);

    /**
     * Loads a range into the page cache, so that a later read does not wait for the device. It blocks, and any thread
     * may call it.
     */
    default void load(long position, long bytes) {}

    /**
     * Makes the file's content and length durable (fdatasync). It blocks, and any thread may call it. A failed sync
     * must never be retried, because the kernel may have dropped the unwritten pages.
     */
    void sync();

    /** Truncates the file to {@code size} bytes; nothing happens if it is shorter. */
    void truncate(long size);

    /** Returns the channel for {@code transferTo} (sendfile), or empty for a simulated file. */
    Optional<FileChannel> channel();

    @Override
    void close();
}
