// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Locks the data directories against other nodes, in this or another process. The operating system releases the locks
 * when the process ends, so a crash needs no cleanup.
 */
final class DirectoryLocks implements AutoCloseable {

    private static final String FILE = ".lock";

    private final List<FileChannel> channels = new ArrayList<>();

    private DirectoryLocks() {}

    /**
     * Creates missing directories, and locks all of them or none.
     *
     * @throws IOException if a directory is not writable or is locked by another node; the message is for the operator
     */
    static DirectoryLocks take(List<Path> dirs) throws IOException {
        DirectoryLocks locks = new DirectoryLocks();
        try {
            for (Path dir : dirs) {
                locks.lock(dir);
            }
            return locks;
        } catch (IOException refused) {
            locks.close();
            throw refused;
        }
    }

    private void lock(Path dir) throws IOException {
        FileLock lock;
        try {
            Files.createDirectories(dir);
            FileChannel channel =
                    FileChannel.open(dir.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            channels.add(channel);
            lock = channel.tryLock();
        } catch (OverlappingFileLockException ours) {
            lock = null;
        } catch (AccessDeniedException denied) {
            throw new IOException("log.dirs: " + dir + " cannot be written: permission denied");
        } catch (FileAlreadyExistsException file) {
            throw new IOException("log.dirs: " + dir + " is a file, not a directory");
        } catch (IOException failed) {
            throw new IOException("log.dirs: " + dir + " cannot be used: " + failed);
        }
        if (lock == null) {
            throw inUse(dir);
        }
    }

    private static IOException inUse(Path dir) {
        return new IOException(
                "log.dirs: " + dir + " is in use by another broker. Stop it, or give this one a directory of its own:"
                        + " --override log.dirs=DIR");
    }

    @Override
    public void close() {
        for (FileChannel channel : channels) {
            try {
                channel.close();
            } catch (IOException gone) {
                continue; // close the remaining channels anyway
            }
        }
    }
}
