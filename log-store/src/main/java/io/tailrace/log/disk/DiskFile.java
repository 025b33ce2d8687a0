// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Optional;

/** An open file. Positions and lengths in bytes. Reads and {@link #sync} may come from any thread, the rest from one. */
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

    /** Fills {@code target} from {@code position} as far as the file goes; returns the bytes read, 0 at or past the end. */
    int read(ByteBuffer target, long position);

    /** Brings a range into the page cache, so that a later read does not wait for the device. Blocking; any thread. */
    default void load(long position, long bytes) {}

    /** Makes the bytes and the length durable (fdatasync). Blocking; any thread. Never to be retried after a failure. */
    void sync();

    /** Truncates the file to {@code size} bytes; nothing happens if it is shorter. */
    void truncate(long size);

    /** Returns the channel for {@code transferTo} (sendfile), or empty for a simulated file. */
    Optional<FileChannel> channel();

    @Override
    void close();
}
