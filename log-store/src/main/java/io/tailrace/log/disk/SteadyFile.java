// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.ByteBuffer;

/**
 * A large file that is synced after each megabyte while it is written. Flushing a gigabyte at once takes a device
 * seconds, and the syncs for producers would wait for that. Even temporary files need this, because the kernel writes
 * them back after half a minute. Not thread-safe.
 */
public final class SteadyFile implements AutoCloseable {

    /** The bytes between two syncs. A device writes them in about 3 ms. */
    static final int PIECE_BYTES = 1 << 20;

    private final DiskFile file;
    private long unsyncedBytes;

    /** Takes ownership of {@code file}. */
    public SteadyFile(DiskFile file) {
        this.file = file;
    }

    /**
     * Writes like {@link DiskFile#write(ByteBuffer, long)}, and syncs the file if enough unsynced bytes have
     * accumulated.
     */
    public void write(ByteBuffer bytes, long position) {
        unsyncedBytes += bytes.remaining();
        file.write(bytes, position);
        if (unsyncedBytes >= PIECE_BYTES) {
            sync();
        }
    }

    public int read(ByteBuffer target, long position) {
        return file.read(target, position);
    }

    public void sync() {
        file.sync();
        unsyncedBytes = 0;
    }

    @Override
    public void close() {
        file.close();
    }
}
