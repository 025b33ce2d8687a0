// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SteadyFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A chunk of a log's files to copy to another log directory, as part of a {@link LogMove}. The shard thread creates it,
 * another thread runs {@link #copy}, and the shard thread then passes it to {@link LogMoves#copied}.
 */
public final class CopyTicket {

    /** The value of {@link Part#to} that means: copy to the end of the file. */
    static final long WHOLE = Long.MAX_VALUE;

    private static final int BUFFER_BYTES = 1 << 18;

    /** The byte range {@code [from, to)} of one file to copy. */
    record Part(String name, long from, long to) {}

    private final Disk disk;
    private final Path source;
    private final Path target;
    private final List<Part> parts;
    private final long copiedEndOffset;
    // The following fields need no synchronization. The copying thread writes them, and the shard thread reads them
    // only after this object has been handed back.
    private long bytes;
    private @Nullable StorageException fault = new StorageException(Kind.IO, "the copy did not finish");
    private boolean isTargetAtFault;

    /** @param copiedEndOffset the offset up to which the log is copied once this chunk is done, exclusive */
    CopyTicket(Disk disk, Path source, Path target, List<Part> parts, long copiedEndOffset) {
        this.disk = disk;
        this.source = source;
        this.target = target;
        this.parts = List.copyOf(parts);
        this.copiedEndOffset = copiedEndOffset;
    }

    /** Returns true if there is nothing to copy. */
    public boolean isEmpty() {
        return parts.isEmpty();
    }

    /** Returns the number of bytes copied. */
    public long bytes() {
        return bytes;
    }

    List<Part> parts() {
        return parts;
    }

    long copiedEndOffset() {
        return copiedEndOffset;
    }

    /** Returns the failure, or null if the copy succeeded. */
    @Nullable
    StorageException fault() {
        return fault;
    }

    /** Returns true if the copy failed while writing to the target directory, and not while reading the source. */
    boolean isTargetAtFault() {
        return isTargetAtFault;
    }

    /** Copies and syncs the chunk, blocking until it succeeds or fails. Call it once, from any thread. */
    public void copy() {
        ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        try {
            for (Part part : parts) {
                copy(part, buffer);
            }
            fault = null;
        } catch (StorageException e) {
            fault = e;
        }
    }

    private void copy(Part part, ByteBuffer buffer) {
        DiskFile from;
        try {
            from = disk.open(source.resolve(part.name()), OpenMode.READ);
        } catch (StorageException e) {
            if (e.kind() == Kind.NOT_FOUND) {
                // the source file does not exist: retention has deleted the segment, or it has no index of this kind
                disk.delete(target.resolve(part.name()));
                return;
            }
            throw e;
        }
        try (from) {
            write(part, from, buffer);
        }
    }

    private void write(Part part, DiskFile from, ByteBuffer buffer) {
        isTargetAtFault = true;
        try (SteadyFile to = new SteadyFile(
                disk.open(target.resolve(part.name()), part.from() == 0 ? OpenMode.TRUNCATE : OpenMode.WRITE))) {
            long at = part.from();
            while (at < part.to()) {
                buffer.clear().limit((int) Math.min(buffer.capacity(), part.to() - at));
                isTargetAtFault = false;
                int read = from.read(buffer, at);
                isTargetAtFault = true;
                if (read == 0) {
                    break;
                }
                to.write(buffer.flip(), at);
                at += read;
                bytes += read;
            }
            to.sync();
        }
        isTargetAtFault = false;
    }
}
