// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.ByteBuffer;

/**
 * A large file that is written in one go and synced as it grows. A device takes seconds for a gigabyte that arrives at once, and
 * a producer's sync would wait for it. Temporary files need this too, because the kernel writes them back after half a minute.
 * One thread uses it.
 */
public final class SteadyFile implements AutoCloseable {

    /** On its way within 3 ms or so. */
    static final int PIECE_BYTES = 1 << 20;

    private final DiskFile file;
    private long unsyncedBytes;

    /** Takes over {@code file}. */
    public SteadyFile(DiskFile file) {
        this.file = file;
    }

    /** As {@link DiskFile#write(ByteBuffer, long)}; may sync. */
    public void write(ByteBuffer bytes, long position) {
        unsyncedBytes += bytes.remaining();
        file.write(bytes, position);
        if (unsyncedBytes >= PIECE_BYTES) {
            sync();
        }
    }

    /** As {@link DiskFile#read}. */
    public int read(ByteBuffer target, long position) {
        return file.read(target, position);
    }

    /** As {@link DiskFile#sync}. */
    public void sync() {
        file.sync();
        unsyncedBytes = 0;
    }

    @Override
    public void close() {
        file.close();
    }
}
