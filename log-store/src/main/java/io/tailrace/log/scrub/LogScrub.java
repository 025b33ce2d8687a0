// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.scrub;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks every batch of one log; in the active segment, up to a {@link WrittenEnd}. It works in steps, so that its
 * worker can pace and stop it. It needs one chunk of memory, whatever size a batch declares.
 *
 * <p>It checks the CRC, and also the fields that the CRC does not cover. Even after compaction, offsets and leader epochs never
 * decrease, and a segment ends where the next one begins.
 *
 * <p><b>The log stays in use.</b> Files that retention or compaction has removed are skipped. A file that is being truncated or
 * replaced may look damaged, so the caller checks a second time ({@link #isSame}).
 */
public final class LogScrub implements AutoCloseable {

    private static final int CHUNK_BYTES = 256 << 10;

    private final Disk disk;
    private final Path directory;
    private final long[] segments;
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private final BatchStream batches;

    /** The number of segments to read. The active one counts only if it has batches below the written end. */
    private final int count;

    private int next;
    private long bytes;
    private @Nullable DiskFile file;
    private long sizeBytes;
    private long position;
    private @Nullable Damage damage;

    /**
     * @param directory the partition's directory; a missing one counts as empty
     * @param end a recent end of the log; a truncation since then may look like damage
     */
    public LogScrub(Disk disk, Path directory, WrittenEnd end) {
        this.disk = disk;
        this.directory = directory;
        this.segments = new SegmentListing(disk, directory).offsets(SegmentFiles.LOG);
        this.batches = new BatchStream(end);
        int last = segments.length - 1;
        this.count = last >= 0 && segments[last] < end.offset() ? segments.length : last;
    }

    /**
     * Reads at most one chunk.
     *
     * @return true at the end of the log, or at the first damage
     */
    public boolean step() {
        if (damage != null || next >= count) {
            return true;
        }
        long segment = segments[next];
        try {
            DiskFile reading = file;
            if (reading == null) {
                reading =
                        disk.open(directory.resolve(SegmentFiles.name(segment, SegmentFiles.LOG)), Disk.OpenMode.READ);
                file = reading;
                sizeBytes = reading.size();
                position = 0;
                if (isActive()) {
                    batches.beginActive(segment);
                } else {
                    batches.begin(segment, segments[next + 1]);
                }
            }
            read(reading, segment);
        } catch (StorageException failed) {
            if (failed.kind() != StorageException.Kind.NOT_FOUND) {
                damaged(segment, position, String.valueOf(failed.getMessage()));
            }
            closeFile();
        }
        return damage != null || next >= count;
    }

    private boolean isActive() {
        return next == segments.length - 1;
    }

    private void read(DiskFile reading, long segment) {
        chunk.clear().limit((int) Math.min(CHUNK_BYTES, sizeBytes - position));
        int read = reading.read(chunk, position);
        chunk.flip();
        position += read;
        bytes += read;
        String wrong = batches.take(chunk, position >= sizeBytes || read == 0);
        if (wrong != null) {
            damaged(segment, position - read + batches.batchBegan(), wrong);
        } else {
            position -= chunk.remaining(); // a partial header is read again with the next chunk
            // A read of 0 bytes means that the file was truncated meanwhile.
            if (position >= sizeBytes || read == 0 || batches.isAtEnd()) {
                closeFile();
            }
        }
    }

    private void damaged(long segment, long at, String what) {
        damage = new Damage(segment, isActive() ? -1 : sizeBytes, at, what);
        closeFile();
    }

    /** Returns the damage found so far, if any. */
    public Optional<Damage> damage() {
        return Optional.ofNullable(damage);
    }

    public long bytesRead() {
        return bytes;
    }

    /**
     * Returns true if two consecutive scrubs have found the same damage. It is then real, and not the effect of a
     * concurrent change to the file.
     */
    public static boolean isSame(Optional<Damage> first, Optional<Damage> second) {
        return first.isPresent() && first.equals(second);
    }

    private void closeFile() {
        DiskFile open = file;
        file = null;
        next++;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void close() {
        DiskFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
