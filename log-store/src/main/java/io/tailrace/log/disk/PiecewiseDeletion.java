// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Deletes large files in pieces, so that syncs of other files do not wait for long.
 *
 * <p>A device needs about 400 ms to free a gigabyte, and a sync in that time waits for all of it. So a large file is
 * truncated step by step. Each step is followed by a pause of the same length.
 *
 * <p>A file that is {@linkplain Disk#isShared still open or has a hard link} is simply unlinked, because truncating it
 * would affect its other users.
 */
public final class PiecewiseDeletion {

    /** The suffix of a file while it is being truncated. After a crash, opening the log deletes such files. */
    private static final String TEMPORARY_SUFFIX = ".tmp";

    /** A file of up to this many pieces is deleted whole. The syncs that precede a truncation would take as long. */
    private static final int MAX_PIECES_AT_ONCE = 4;

    private final Disk disk;

    public PiecewiseDeletion(Disk disk) {
        this.disk = disk;
    }

    /**
     * Deletes the files and empty directories in the given order. Nothing may open them again. It blocks, and any
     * thread may call it.
     *
     * @param keepGoing polled before each piece; false stops the deletion, which may leave one file truncated
     */
    public void delete(List<Path> paths, BooleanSupplier keepGoing) {
        for (Path path : paths) {
            Path left = isLarge(path) ? cut(path, keepGoing) : path;
            if (!keepGoing.getAsBoolean()) {
                return;
            }
            disk.delete(left);
        }
    }

    private boolean isLarge(Path path) {
        return disk.exists(path)
                && !disk.isDirectory(path)
                && disk.size(path) > (long) MAX_PIECES_AT_ONCE * disk.pieceBytes();
    }

    /** Renames the file so that no new reader opens it, truncates it in steps, and returns its new path. */
    private Path cut(Path path, BooleanSupplier keepGoing) {
        Path aside = path.resolveSibling(path.getFileName() + "." + System.nanoTime() + TEMPORARY_SUFFIX);
        disk.rename(path, aside);
        if (disk.isShared(aside)) {
            return aside;
        }
        // Before truncating, make this rename durable, and also a preceding rename of the log's directory. Otherwise a
        // power cut could bring back a log with a truncated segment.
        Path directory = Objects.requireNonNull(path.getParent());
        disk.syncDirectory(directory);
        disk.syncDirectory(Objects.requireNonNull(directory.getParent()));
        try (DiskFile file = disk.open(aside, Disk.OpenMode.WRITE)) {
            for (long left = file.size() - disk.pieceBytes();
                    left > 0 && keepGoing.getAsBoolean();
                    left -= disk.pieceBytes()) {
                long startNs = System.nanoTime();
                file.truncate(left);
                LockSupport.parkNanos(System.nanoTime() - startNs);
            }
        }
        return aside;
    }
}
