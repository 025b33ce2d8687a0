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
 * <p>A device needs about 400 ms to free a gigabyte, and a sync in that time waits for all of it. So a large file is truncated
 * step by step. Each step is followed by a pause of the same length.
 *
 * <p>Truncating would affect readers of the file, but deleting does not. So a {@linkplain Disk#isShared shared} file is deleted
 * whole.
 */
public final class PiecewiseDeletion {

    /** What ends so is removed when its log is opened. */
    private static final String LEFT_TO_THE_NEXT_START = ".tmp";

    private final Disk disk;

    public PiecewiseDeletion(Disk disk) {
        this.disk = disk;
    }

    /**
     * Deletes files and empty directories that will not be opened again, in this order. Blocking; any thread.
     *
     * @param goesOn asked before each piece; false leaves the rest, of which one file may be cut
     */
    public void delete(List<Path> paths, BooleanSupplier goesOn) {
        for (Path path : paths) {
            Path left = isLarge(path) ? cut(path, goesOn) : path;
            if (!goesOn.getAsBoolean()) {
                return;
            }
            disk.delete(left);
        }
    }

    private boolean isLarge(Path path) {
        return disk.exists(path) && !disk.isDirectory(path) && disk.size(path) > disk.pieceBytes();
    }

    /** Returns the path of the remaining file. It has an unknown name, so no new reader can open it. */
    private Path cut(Path path, BooleanSupplier goesOn) {
        Path aside = path.resolveSibling(path.getFileName() + "." + System.nanoTime() + LEFT_TO_THE_NEXT_START);
        disk.rename(path, aside);
        if (disk.isShared(aside)) {
            return aside;
        }
        // A power cut must not undo this, nor that its directory was renamed: a log would be back, without what is cut.
        Path directory = Objects.requireNonNull(path.getParent());
        disk.syncDirectory(directory);
        disk.syncDirectory(Objects.requireNonNull(directory.getParent()));
        try (DiskFile file = disk.open(aside, Disk.OpenMode.WRITE)) {
            for (long left = file.size() - disk.pieceBytes();
                    left > 0 && goesOn.getAsBoolean();
                    left -= disk.pieceBytes()) {
                long startNs = System.nanoTime();
                file.truncate(left);
                LockSupport.parkNanos(System.nanoTime() - startNs);
            }
        }
        return aside;
    }
}
