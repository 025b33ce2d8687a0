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

/** Called after a sync ticket has completed, whether or not it wrote a checkpoint. */
public final class CopyTicket {

    /** An end position that means the end of the file. */
    static final long WHOLE = Long.MAX_VALUE;

    private static final int BUFFER_BYTES = 1 << 18;

    /** Bytes {@code [from, to)} of a file. */
    record Part(String name, long from, long to) {}

    private final Disk disk;
    private final Path source;
    private final Path target;
    private final List<Part> parts;
    private final long copiedEndOffset;
    // Written by the copying thread, and read by the shard thread after the ticket returns. The handoff establishes
    // happens-before.
    private long bytes;
    private @Nullable StorageException fault = new StorageException(Kind.IO, "the copy did not finish");
    private boolean isTargetAtFault;

    /** @param copiedEndOffset the exclusive end offset of the copy after this ticket */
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

    /** Returns true if the failure occurred in the target directory. */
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
                disk.delete(target.resolve(part.name())); // retention deleted the segment, or it has no such index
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
