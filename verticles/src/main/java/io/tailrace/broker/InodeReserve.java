// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.time.DescriptorShortage;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.time.SteadyClock;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a few inodes of a log directory for checkpoints and the metadata log, without which a node cannot continue.
 * Java cannot count free inodes, so the reserve consists of files that are deleted but still open. They are closed when
 * the volume runs out, and the directory is <i>exhausted</i> until all can be created again. Thread-safe.
 */
final class InodeReserve {

    private static final Logger LOG = LoggerFactory.getLogger(InodeReserve.class);
    private static final String FILE = ".inode-reserve";
    private static final long RETRY_MS = 1_000;

    /** The free inodes beyond the reserve that end an exhaustion: enough for a new log. */
    private static final int MARGIN = 8;

    /** With fewer free bytes, a failure to create a file counts as a full disk instead. */
    private static final long MIN_FREE_BYTES = 1 << 20;

    private final Disk disk;
    private final Path directory;
    private final int size;
    private final Deque<DiskFile> spares = new ArrayDeque<>();
    private long nextAttemptMs = Long.MIN_VALUE;
    private boolean isClosed;
    private volatile boolean isExhausted;

    InodeReserve(Disk disk, Path directory, int size) {
        this.disk = disk;
        this.directory = directory;
        this.size = size;
    }

    Path directory() {
        return directory;
    }

    boolean isExhausted() {
        return isExhausted;
    }

    /** Creates the spare files if they are missing, at most once a second. Blocks. */
    synchronized void fill() {
        if (isClosed || !spares.isEmpty() || SteadyClock.nowMs() < nextAttemptMs) {
            return;
        }
        Path file = directory.resolve(FILE);
        try {
            while (spares.size() < size + MARGIN) {
                spares.add(disk.open(file, Disk.OpenMode.CREATE));
                disk.delete(file);
            }
            shrinkTo(size);
            isExhausted = false;
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.NO_SPACE) {
                release();
            } else if (DescriptorShortage.isCauseOf(e)) {
                shrinkTo(0);
            } else {
                // Windows keeps the name of an open file. A failed disk is reported by the logs on it.
                LOG.debug("{} has no reserve of inodes", directory, e);
                close();
                isExhausted = false;
            }
        }
    }

    /** Frees the spare files, after a file could not be created for lack of space. */
    synchronized void release() {
        isExhausted |= !isClosed && disk.usableBytes(directory) >= MIN_FREE_BYTES;
        nextAttemptMs = SteadyClock.nowMs() + RETRY_MS;
        shrinkTo(0);
    }

    synchronized void close() {
        isClosed = true;
        shrinkTo(0);
    }

    private void shrinkTo(int count) {
        while (spares.size() > count) {
            try {
                spares.remove().close();
            } catch (StorageException e) {
                LOG.debug("cannot close a spare file in {}", directory, e);
            }
        }
    }
}
