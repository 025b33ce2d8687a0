// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentRange;
import io.tailrace.log.segment.Segments;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns the end of a log into a {@link SetAside}. It copies the part of the segment in which the cut lies, and renames
 * all later segments. After a crash at any point, each record is in the log, or set aside, or both.
 *
 * <p>The copy is a temporary file of the log until {@link #finish}, so an operator sees no incomplete entry. Another thread
 * may run {@link #copyPiece} while the shard uses the log, but not this writer.
 */
public final class SetAsideWriter implements AutoCloseable {
    /** The copy is synced after this many bytes, so that it cannot delay a producer's fsync for long. */
    private static final int PIECE_BYTES = 1 << 20;

    private static final int BUFFER_BYTES = 128 << 10;

    private final LogState state;
    private final LogTruncation truncation;
    private final Disk disk;
    private final long offset;
    private final int truncations;

    /** The offset up to which the records are copied. */
    private final long partEndOffset;

    private final Path folder;
    private final Path parent;
    private final SetAside target;
    private final Path temporary;

    /** Null if the cut lies between two segments. */
    private final @Nullable SegmentRange part;

    private int copiedBytes;
    private @Nullable StorageException fault;

    /** @param offset lies in the log */
    SetAsideWriter(LogTruncation truncation, long offset) {
        this.truncation = truncation;
        this.state = truncation.state();
        this.disk = state.shard().resources().disk();
        this.offset = offset;
        this.truncations = state.syncs().truncations();
        String name = state.shard().uniqueName();
        this.folder = state.logDir().path().resolve(SetAside.FOLDER);
        this.parent = folder.resolve(state.partition().toString());
        this.target = new SetAside(disk, state.partition(), parent.resolve(name));
        this.temporary = state.files()
                .file(SegmentFiles.name(offset, SegmentFiles.LOG + "." + name.hashCode() + DurableFile.TEMPORARY));
        this.partEndOffset = partEndOffset();
        Segments segments = state.loaded().segments();
        this.part = partEndOffset <= offset ? null : segments.range(offset, Integer.MAX_VALUE, partEndOffset, true);
    }

    private List<Segment> wholeSegments() {
        return state.loaded().segments().all().stream()
                .filter(it -> it.baseOffset() >= offset && it.exists())
                .toList();
    }

    private long partEndOffset() {
        List<Segment> whole = wholeSegments();
        return whole.isEmpty() ? state.logEndOffset() : whole.getFirst().baseOffset();
    }

    /** Checks the bound on the disk space. If that fails, this writer is closed. */
    SetAsideWriter reserve() {
        try {
            state.logDir()
                    .reserveSetAside(
                            part == null ? 0 : part.sizeBytes(),
                            wholeSegments().stream()
                                    .mapToLong(Segment::sizeBytes)
                                    .sum(),
                            state.shard().nowMs());
            if (part != null) {
                disk.open(temporary, Disk.OpenMode.TRUNCATE).close();
            }
            return this;
        } catch (StorageException e) {
            close();
            throw e;
        }
    }

    /** Returns the bytes that are left for {@link #copyPiece}, or 0 after a failure. */
    public int remainingBytes() {
        return part == null || fault != null ? 0 : part.sizeBytes() - copiedBytes;
    }

    /** Copies and syncs up to 1 MiB, and blocks meanwhile. {@link #finish} reports a failure. */
    public void copyPiece() {
        if (part == null) {
            return;
        }
        int end = copiedBytes + Math.min(PIECE_BYTES, remainingBytes());
        ByteBuffer buffer = ByteBuffer.allocate(Math.min(BUFFER_BYTES, remainingBytes()));
        try (DiskFile file = disk.open(temporary, Disk.OpenMode.WRITE)) {
            while (copiedBytes < end) {
                int bytes = Math.min(buffer.capacity(), end - copiedBytes);
                if (part.file().file().read(buffer.clear().limit(bytes), part.position() + copiedBytes) < bytes) {
                    throw new StorageException(
                            StorageException.Kind.IO, "a segment of " + target.partition() + " ends too early");
                }
                file.write(buffer.flip(), copiedBytes);
                copiedBytes += bytes;
            }
            file.sync();
        } catch (StorageException e) {
            fault = e;
        }
    }

    /**
     * Returns true if this writer still covers all records of the log from the offset on. An append, a truncation, a
     * compaction or a move may have ended that.
     */
    public boolean covers(PartitionLog log, long fromOffset) {
        return state.equals(log.state())
                && fromOffset == offset
                && truncations == state.syncs().truncations()
                && partEndOffset == partEndOffset()
                && (part == null || disk.exists(temporary));
    }

    /** Truncates the log as {@link PartitionLog#truncateTo} does. No bytes may remain, and this writer must still {@linkplain #covers cover} the log. */
    public SetAside finish() {
        if (remainingBytes() > 0 || !covers(state.log(), offset)) {
            throw new IllegalStateException("the copy of " + state + " is incomplete");
        }
        SetAside kept = state.guarded(this::cut);
        assert state.checkInvariants();
        return kept;
    }

    private SetAside cut() {
        if (fault != null) {
            throw fault;
        }
        try {
            disk.createDirectories(target.directory());
            if (part != null) {
                disk.rename(
                        temporary, target.directory().resolve(SegmentFiles.name(part.baseOffset(), SegmentFiles.LOG)));
            }
            List.of(target.directory(), parent, folder, state.logDir().path()).forEach(disk::syncDirectory);
            truncation.truncateTo(offset, this::moveSegments);
            return target;
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.NO_SPACE) {
                target.discard(); // the log still has all records
            }
            throw e;
        }
    }

    /** Moves the whole segments, the last one first, so that the log never has a hole. The truncation must follow. */
    private void moveSegments() {
        state.loaded().segments().releasePreallocation();
        for (Segment segment : wholeSegments().reversed()) {
            String name = SegmentFiles.name(segment.baseOffset(), SegmentFiles.LOG);
            try (DiskFile file = disk.open(state.files().file(name), Disk.OpenMode.WRITE)) {
                file.sync();
            }
            disk.rename(state.files().file(name), target.directory().resolve(name));
        }
        disk.syncDirectory(target.directory());
    }

    /** Releases the segment, and has an unused copy deleted. Call it once. */
    @Override
    public void close() {
        if (part != null) {
            part.file().release();
            if (disk.exists(temporary)) {
                state.shard().removals().add(temporary, state.shard().nowMs());
            }
        }
    }
}
