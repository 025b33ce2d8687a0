// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.PiecewiseDeletion;
import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A batch of obsolete files and directories, in the order in which to delete them. This runs off the shard thread,
 * because deleting a file takes tens of milliseconds for each 100 MB of it in the page cache.
 *
 * <p>Immutable. If the caller does not run {@link #remove}, the files stay until the next start.
 */
public final class RemovalTicket {

    private final Disk disk;
    private final List<Path> paths;

    RemovalTicket(Disk disk, List<Path> paths) {
        this.disk = disk;
        this.paths = List.copyOf(paths);
    }

    /** Returns true if there is nothing to delete. */
    public boolean isEmpty() {
        return paths.isEmpty();
    }

    /**
     * Deletes the files, blocking the caller. Run a shard's tickets one at a time, on any thread, so that a directory
     * is deleted after its files.
     *
     * @param keepGoing polled between steps; false leaves the remaining files to the next start
     * @throws StorageException if a deletion failed; the next start retries the remaining files
     */
    public void remove(BooleanSupplier keepGoing) {
        new PiecewiseDeletion(disk).delete(paths, keepGoing);
    }
}
