// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentRange;
import io.tailrace.log.segment.Segments;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Turns the end of a log into a {@link SetAside}. It copies the part of the segment in which the cut lies, and renames
 * all later segments. After a crash at any point, each record is in the log, or set aside, or both.
 */
final class SetAsideWriter {
    private static final int COPY_BYTES = 256 << 10;

    private final LogState state;
    private final Disk disk;
    private final Segments segments;
    private final long offset;
    private final List<Segment> whole;
    private final Path folder;
    private final Path parent;
    private final SetAside target;

    /** @param offset lies in the log */
    SetAsideWriter(LogState state, long offset) {
        this.state = state;
        this.disk = state.shard().resources().disk();
        this.segments = state.loaded().segments();
        this.offset = offset;
        this.whole = segments.all().stream()
                .filter(it -> it.baseOffset() >= offset && it.exists())
                .toList();
        this.folder = state.logDir().path().resolve(SetAside.FOLDER);
        this.parent = folder.resolve(state.partition().toString());
        this.target = new SetAside(
                disk, state.partition(), parent.resolve(state.shard().uniqueName()));
    }

    SetAside target() {
        return target;
    }

    /** Takes the steps that need space. They do not change the log. */
    void prepare() {
        int index = segments.floor(offset - 1);
        SegmentRange part =
                index < 0 ? null : segments.range(offset, Integer.MAX_VALUE, segments.upperBound(index), true);
        try {
            state.logDir()
                    .reserveSetAside(
                            part == null ? 0 : part.sizeBytes(),
                            whole.stream().mapToLong(Segment::sizeBytes).sum(),
                            state.shard().nowMs());
            disk.createDirectories(target.directory());
            if (part != null) {
                copy(part);
            }
            List.of(target.directory(), parent, folder, state.logDir().path()).forEach(disk::syncDirectory);
        } finally {
            if (part != null) {
                part.file().release();
            }
        }
    }

    private void copy(SegmentRange part) {
        String name = SegmentFiles.name(part.baseOffset(), SegmentFiles.LOG);
        Path temporary = target.directory().resolve(name + DurableFile.TEMPORARY);
        ByteBuffer buffer = ByteBuffer.allocate(Math.min(COPY_BYTES, part.sizeBytes()));
        try (DiskFile file = disk.open(temporary, Disk.OpenMode.TRUNCATE)) {
            for (long at = 0; at < part.sizeBytes(); at += COPY_BYTES) {
                buffer.clear().limit((int) Math.min(COPY_BYTES, part.sizeBytes() - at));
                part.file().file().read(buffer, part.position() + at);
                file.write(buffer.flip(), at);
            }
            file.sync();
        }
        disk.rename(temporary, target.directory().resolve(name));
    }

    /** Moves the whole segments, the last one first, so that the log never has a hole. The truncation must follow. */
    void moveSegments() {
        segments.releasePreallocation();
        for (Segment segment : whole.reversed()) {
            String name = SegmentFiles.name(segment.baseOffset(), SegmentFiles.LOG);
            try (DiskFile file = disk.open(state.files().file(name), Disk.OpenMode.WRITE)) {
                file.sync();
            }
            disk.rename(state.files().file(name), target.directory().resolve(name));
        }
        disk.syncDirectory(target.directory());
    }
}
