// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.nio.file.Path;
import java.util.List;

/**
 * The file system as the log uses it. Every method reports a device failure as {@link StorageException}. The caller decides what
 * the failure means, and never retries the same write or sync.
 *
 * <p>Durability: nothing is durable before a sync. A file's bytes and length are durable after {@link DiskFile#sync}; its name
 * (creation, rename, deletion) is durable after {@link #syncDirectory} of the directory that holds it.
 */
public interface Disk {

    /** The access mode of {@link #open}, and its behaviour for missing and existing files. */
    enum OpenMode {
        /** The file must exist; writes are refused. */
        READ,
        /** Read and write; the file must exist. */
        WRITE,
        /** Read and write; created empty when missing. */
        CREATE,
        /** Read and write; created when missing, and emptied otherwise. */
        TRUNCATE
    }

    DiskFile open(Path file, OpenMode mode);

    /** Creates the directory and its missing parents; nothing happens if it exists. */
    void createDirectories(Path directory);

    /** Replaces {@code target} atomically if it exists. Works on files and, with a missing target, on directories. */
    void rename(Path source, Path target);

    /** Makes creations, renames and deletions inside the directory durable. Blocking; any thread. */
    void syncDirectory(Path directory);

    /** Returns the sorted names of the directory's entries, or an empty list if it is missing. */
    List<String> list(Path directory);

    /** Deletes a file or an empty directory; false if it was not there. */
    boolean delete(Path path);

    /** Returns the size of one step when a large file is deleted gradually: what the device can free in about 2 ms. */
    default int pieceBytes() {
        return 4 << 20;
    }

    /** Returns true if a reader in this process or a backup's hard link still uses the file, or if that is unknown. */
    default boolean isShared(Path file) {
        return true;
    }

    boolean exists(Path path);

    /** Returns the length of a file in bytes, without opening it. */
    long size(Path file);

    /** Returns the file's modification time, in milliseconds since the epoch. */
    long modifiedMs(Path file);

    boolean isDirectory(Path path);

    /** Returns the bytes that this process may still write to the file system that holds {@code directory}. */
    long usableBytes(Path directory);

    /**
     * Returns how many bytes must stay free so that files can still be shortened and renamed. Most file systems need
     * none.
     */
    default long reservedBytes(Path directory) {
        return 0;
    }
}
