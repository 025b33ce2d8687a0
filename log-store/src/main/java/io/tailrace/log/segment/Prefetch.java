// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.SharedFile;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the pages that one read of a segment will need, so that neither the shard nor the socket waits for the disk.
 *
 * <p>The shard creates it, and any one thread runs it. It holds its own references to the files and a copy of the index
 * entries that are only in memory. It decides nothing: if the segment changes meanwhile, it loads the wrong pages, and
 * the read is still correct.
 */
public final class Prefetch {

    /** The read looks at the header after its last batch, through a window of one page. */
    private static final int MARGIN_BYTES = 8192;

    /** Bounds the work where index entries are far apart. */
    private static final int MAX_EXTRA_BYTES = 16 << 20;

    /**
     * The offset index of the segment.
     *
     * @param file null if all entries are in memory
     * @param pending the entries after those of the file
     */
    record Index(@Nullable SharedFile file, int entriesInFile, ByteBuffer pending) {

        int count() {
            return entriesInFile + pending.limit() / OffsetIndex.ENTRY_BYTES;
        }

        /** Returns the relative offset in the upper half, and the position in the lower. */
        long entry(int entry) {
            if (file == null || entry >= entriesInFile) {
                return pending.getLong((entry - entriesInFile) * OffsetIndex.ENTRY_BYTES);
            }
            // The shard reads whole index pages, and its search visits the same ones.
            int perPage = IndexPage.PAGE_BYTES / OffsetIndex.ENTRY_BYTES;
            ByteBuffer page = ByteBuffer.allocate(IndexPage.PAGE_BYTES);
            file.file().read(page, (long) (entry / perPage) * IndexPage.PAGE_BYTES);
            return page.getLong(entry % perPage * OffsetIndex.ENTRY_BYTES);
        }
    }

    private final SharedFile log;
    private final long segmentBytes;
    private final Index index;
    private final long relativeOffset;
    private final int maxBytes;

    private long position = -1;
    private long end;

    Prefetch(SharedFile log, long segmentBytes, Index index, long relativeOffset, int maxBytes) {
        this.log = log;
        this.segmentBytes = segmentBytes;
        this.index = index;
        this.relativeOffset = relativeOffset;
        this.maxBytes = maxBytes;
    }

    /** Loads up to {@code stepBytes}, and returns true if more remains. Blocking. */
    public boolean step(int stepBytes) {
        if (position < 0) {
            locate();
        }
        long bytes = Math.clamp(end - position, 0, stepBytes);
        log.file().load(position, bytes);
        position += bytes;
        return position < end;
    }

    /** The wanted batch starts between two index entries. If it is large, it ends before the entry after those. */
    private void locate() {
        int next = Bisection.first(index.count(), entry -> index.entry(entry) >> 32 > relativeOffset);
        position = next == 0 ? 0 : positionAt(next - 1);
        long last = Math.max(positionAt(next) + maxBytes, positionAt(next + 1)) + MARGIN_BYTES;
        end = Math.min(Math.min(last, position + maxBytes + MAX_EXTRA_BYTES), segmentBytes);
        // A read that is cut at maxBytes searches the index by position too.
        Bisection.first(index.count(), entry -> positionAt(entry) > end);
    }

    private long positionAt(int entry) {
        return entry < index.count() ? Math.max(0, (int) index.entry(entry)) : segmentBytes;
    }

    /** Releases the files. Call this once, from any thread. */
    public void release() {
        log.release();
        if (index.file != null) {
            index.file.release();
        }
    }
}
