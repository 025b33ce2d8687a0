// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.ByteBuffer;

/**
 * A large file that is written in one go and synced as it grows. A device takes seconds for a gigabyte that arrives at once, and
 * a producer's sync would wait for it. Temporary files need this too, because the kernel writes them back after half a minute.
 * One thread uses it.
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

    /** Like {@link DiskFile#write(ByteBuffer, long)}; may sync. */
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
