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
 * A piece of a log that moves to another log directory. The shard hands it to a thread that may wait for disks, which calls {@link #copy}, and
 * gets it back by {@link LogMoves#copied}, whatever came of it.
 */
public final class CopyTicket {

    /** To the end of the file, wherever that is. */
    static final long WHOLE = Long.MAX_VALUE;

    private static final int BUFFER_BYTES = 1 << 18;

    /** Bytes {@code [from, to)} of a file. */
    record Part(String name, long from, long to) {}

    private final Disk disk;
    private final Path source;
    private final Path target;
    private final List<Part> parts;
    private final long reach;
    // Written by the copying thread, read by the shard's thread once it has the ticket back. The hand-over orders the
    // two.
    private long bytes;
    private @Nullable StorageException fault = new StorageException(Kind.IO, "the copy was not finished");
    private boolean isTargetAtFault;

    /** @param reach the end (exclusive) of the offsets that the copy has when this is done */
    CopyTicket(Disk disk, Path source, Path target, List<Part> parts, long reach) {
        this.disk = disk;
        this.source = source;
        this.target = target;
        this.parts = List.copyOf(parts);
        this.reach = reach;
    }

    /** Nothing to copy now. */
    public boolean isEmpty() {
        return parts.isEmpty();
    }

    /** How much was copied. */
    public long bytes() {
        return bytes;
    }

    List<Part> parts() {
        return parts;
    }

    long reach() {
        return reach;
    }

    /** Why it was not all copied, or null. */
    @Nullable
    StorageException fault() {
        return fault;
    }

    /** Whether the fault is one of the directory that is copied to. */
    boolean isTargetAtFault() {
        return isTargetAtFault;
    }

    /** Blocks until all of it is on disk, or something fails. Any thread, once. */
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
                disk.delete(target.resolve(part.name())); // retention has taken the segment, or it has no such index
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
