// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Replaces small files atomically, so that a crash leaves either the old or the new content. It writes a temporary
 * file, syncs it, renames it, and syncs the directory. Omitting one of these steps caused KAFKA-16541.
 */
public final class DurableFile {

    /** The suffix of the temporary file. Leftovers can be deleted. */
    public static final String TEMPORARY = ".tmp";

    private DurableFile() {}

    /** Writes the file and blocks until it is durable. */
    public static void write(Disk disk, Path file, byte[] content) {
        Path temporary = file.resolveSibling(file.getFileName() + TEMPORARY);
        try (DiskFile target = disk.open(temporary, OpenMode.TRUNCATE)) {
            target.write(ByteBuffer.wrap(content), 0);
            target.sync();
        }
        disk.rename(temporary, file);
        Path directory = file.getParent();
        if (directory != null) {
            disk.syncDirectory(directory);
        }
    }

    /** Returns the file's content, or empty if it does not exist. */
    public static Optional<byte[]> read(Disk disk, Path file) {
        try (DiskFile source = disk.open(file, OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) source.size());
            source.read(bytes, 0);
            return Optional.of(bytes.array());
        } catch (StorageException e) {
            if (e.kind() == Kind.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
