// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.PiecewiseDeletion;
import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Obsolete files and directories, in the order of their deletion. Another thread deletes them, because a file system needs tens
 * of milliseconds for each 100 MB in its cache.
 *
 * <p>Immutable. The caller must run the ticket; a lost ticket leaves its files to the next start.
 */
public final class RemovalTicket {

    private final Disk disk;
    private final List<Path> paths;

    RemovalTicket(Disk disk, List<Path> paths) {
        this.disk = disk;
        this.paths = List.copyOf(paths);
    }

    /** Nothing is due. */
    public boolean isEmpty() {
        return paths.isEmpty();
    }

    /**
     * Blocks until they are gone. Any thread; one ticket of a shard at a time, so that a directory goes after its files.
     *
     * @param goesOn asked again and again; false leaves the rest to the next start
     * @throws StorageException if one could not be deleted; the ones after it are left, too, and the next start tries again
     */
    public void remove(BooleanSupplier goesOn) {
        new PiecewiseDeletion(disk).delete(paths, goesOn);
    }
}
