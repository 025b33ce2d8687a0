// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.segment.OpenFiles.Handle;

/**
 * A sparse index from offsets to file positions (Kafka's {@code .index}), with an entry per
 * {@code index.interval.bytes}.
 *
 * <pre>
 *  at  size  field
 *   0     4  last offset of a batch, less the segment's base offset
 *   4     4  position of that batch's first byte in the segment
 * </pre>
 *
 * Offsets and positions both increase from entry to entry. A lookup takes the greatest entry that is not above the
 * offset and reads headers from there. The batch at that entry ends at or before the offset, so the wanted batch is
 * that one or a later one.
 */
final class OffsetIndex {

    static final int ENTRY_BYTES = 8;

    /** The byte positions of the two fields in an entry. */
    static final int OFFSET = 0;

    static final int POSITION = 4;

    private final long baseOffset;
    private final IndexFile file;

    OffsetIndex(long baseOffset, Handle handle, IndexPage page, long sizeBytes) {
        this.baseOffset = baseOffset;
        this.file = new IndexFile(handle, ENTRY_BYTES, page, sizeBytes);
    }

    IndexFile file() {
        return file;
    }

    void append(long lastOffset, long position) {
        file.add().putInt((int) (lastOffset - baseOffset)).putInt((int) position);
    }

    long offsetAt(int entry) {
        return baseOffset + file.intAt(entry, OFFSET);
    }

    int positionAt(int entry) {
        return file.intAt(entry, POSITION);
    }

    /** Returns the last entry whose offset is at most {@code offset}, or -1. */
    int floorOffset(long offset) {
        return file.pageStarts().firstAbove(file.count(), OFFSET, offset - baseOffset, file::intAt) - 1;
    }

    /** Returns the last entry whose position is at most {@code position}, or -1. */
    int floorPosition(long position) {
        return file.pageStarts().firstAbove(file.count(), POSITION, position, file::intAt) - 1;
    }

    /**
     * Returns true if the index's last entry points into a segment of this size. This cheap test detects an index that
     * is torn or belongs to another segment.
     */
    boolean isPlausible(long segmentBytes) {
        int last = file.count() - 1;
        return last < 0 || (offsetAt(last) >= baseOffset && positionAt(last) > 0 && positionAt(last) < segmentBytes);
    }
}
