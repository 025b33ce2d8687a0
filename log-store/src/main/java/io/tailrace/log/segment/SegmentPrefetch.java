// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.disk.StorageException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads the index pages and batches for one read or one search by time. It holds its own references to the files, and a
 * copy of the index entries that are only in memory.
 */
public final class SegmentPrefetch implements Prefetch {

    /** The extra bytes loaded after the last batch, because the read also looks at the next batch's header. */
    private static final int MARGIN_BYTES = 8192;

    /**
     * The maximum number of bytes to prefetch beyond the read's own size limit. It bounds the work when index entries
     * are far apart.
     */
    private static final int MAX_EXTRA_BYTES = 16 << 20;

    /**
     * The maximum number of transaction indexes to prefetch. A read_committed fetch needs the index of its own segment,
     * and often the next index that has entries.
     */
    private static final int MAX_ABORTED_INDEXES = 2;

    /** A snapshot of one of the segment's indexes, for the prefetching thread. It keeps the page that it has read last. */
    static final class Index {
        private final @Nullable SharedFile file;
        private final int entryBytes;
        private final int entriesInFile;
        private final ByteBuffer pending;
        private ByteBuffer page = ByteBuffer.allocate(0);
        private int pageNumber = -1;

        /**
         * @param file null if all entries are in memory
         * @param pending the entries after those of the file
         */
        Index(@Nullable SharedFile file, int entryBytes, int entriesInFile, ByteBuffer pending) {
            this.file = file;
            this.entryBytes = entryBytes;
            this.entriesInFile = entriesInFile;
            this.pending = pending;
        }

        int count() {
            return entriesInFile + pending.limit() / entryBytes;
        }

        ByteBuffer entry(int entry) {
            if (file == null || entry >= entriesInFile) {
                return pending.slice((entry - entriesInFile) * entryBytes, entryBytes);
            }
            // Read the whole index page and not just the entry, because the shard's own search will read whole pages,
            // which must then be cached.
            int perPage = IndexPage.PAGE_BYTES / entryBytes;
            if (entry / perPage != pageNumber) {
                pageNumber = entry / perPage;
                page = ByteBuffer.allocate(Math.min(perPage, entriesInFile - pageNumber * perPage) * entryBytes);
                file.file().read(page, (long) pageNumber * IndexPage.PAGE_BYTES);
            }
            return page.slice(entry % perPage * entryBytes, entryBytes);
        }
    }

    private final List<SharedFile> held = new ArrayList<>();
    private final ArrayDeque<SharedFile> abortedIndexes = new ArrayDeque<>();
    private final SharedFile log;
    private final long segmentBytes;
    private final Index offsets;
    private final PageStarts pageStarts;
    private final @Nullable Index times;
    private final long timestampMs;
    private final long relativeOffset;
    private final int maxBytes;
    private long position = -1;
    private long end;

    /** @param timestampMs the time to search for, or -1 for a read */
    private SegmentPrefetch(Segment segment, long offset, int maxBytes, long timestampMs, List<AbortedIndex> aborted) {
        this.segmentBytes = segment.sizeBytes();
        this.relativeOffset = offset - segment.baseOffset();
        this.maxBytes = maxBytes;
        this.timestampMs = timestampMs;
        this.pageStarts = segment.offsets().file().pageStarts();
        try {
            this.log = hold(segment.log().share());
            this.offsets = hold(segment.offsets().file().share());
            this.times = timestampMs < 0 ? null : hold(segment.times().file().share());
            aborted.forEach(index -> abortedIndexes.add(hold(index.handle().share())));
        } catch (StorageException e) {
            release();
            throw e;
        }
    }

    /**
     * Returns a prefetch of the pages that {@link Segments#range} will read, or null if the log has no batch at or
     * after the offset. Creating it reads no file.
     */
    public static @Nullable Prefetch ofRead(Segments segments, long offset, int maxBytes, boolean withAborted) {
        List<Segment> all = segments.all();
        for (int i = Math.max(0, segments.floor(offset)); i < all.size(); i++) {
            Segment segment = all.get(i);
            if (segment.sizeBytes() > 0 && offset < segment.endOffset()) {
                List<AbortedIndex> aborted = withAborted ? unreadAborted(all.subList(i, all.size())) : List.of();
                return new SegmentPrefetch(segment, offset, maxBytes, -1, aborted);
            }
        }
        return null;
    }

    /**
     * Returns a prefetch of the pages that a search for the timestamp will read, or null if all segments are older.
     * Creating it reads no file.
     */
    public static @Nullable Prefetch ofSearch(Segments segments, long timestampMs, long fromOffset) {
        for (Segment segment : segments.all()) {
            if (segment.sizeBytes() > 0
                    && segment.maxTimestampMs() >= timestampMs
                    && segment.endOffset() > fromOffset) {
                return new SegmentPrefetch(segment, fromOffset, 0, timestampMs, List.of());
            }
        }
        return null;
    }

    private static List<AbortedIndex> unreadAborted(List<Segment> segments) {
        return segments.stream()
                .map(Segment::aborted)
                .filter(AbortedIndex::isInFile)
                .limit(MAX_ABORTED_INDEXES)
                .filter(index -> !index.isInMemory())
                .toList();
    }

    private SharedFile hold(SharedFile file) {
        held.add(file);
        return file;
    }

    private Index hold(Index index) {
        if (index.file != null) {
            held.add(index.file);
        }
        return index;
    }

    @Override
    public boolean step(int stepBytes, Advice advice) {
        SharedFile aborted = abortedIndexes.poll();
        if (aborted != null) {
            aborted.file().load(0, aborted.file().size());
            return true;
        }
        if (position < 0) {
            locate();
        }
        long bytes = Math.clamp(end - position, 0, stepBytes);
        if (bytes > 0) { // skip an empty range, because to the kernel a length of 0 means the whole rest of the file
            log.file().channel().ifPresent(file -> advice.willNeed(file, position, bytes));
        }
        log.file().load(position, bytes);
        position += bytes;
        return position < end;
    }

    private void locate() {
        Index byTime = times;
        if (byTime == null) {
            locate(relativeOffset, relativeOffset);
            return;
        }
        int next = Bisection.first(byTime.count(), entry -> byTime.entry(entry).getLong(0) >= timestampMs);
        long first =
                Math.max(relativeOffset, next == 0 ? 0 : byTime.entry(next - 1).getInt(8));
        locate(first, next < byTime.count() ? Math.max(first, byTime.entry(next).getInt(8)) : Long.MAX_VALUE);
    }

    /**
     * Computes the byte range to prefetch from the offset index. The index is sparse, so the range begins at the entry
     * before the first offset. It reaches at least to the second entry after the last offset, to cover a large batch
     * completely.
     */
    private void locate(long firstOffset, long lastOffset) {
        int afterFirst = entryAbove(OffsetIndex.OFFSET, firstOffset);
        int afterLast = lastOffset == firstOffset ? afterFirst : entryAbove(OffsetIndex.OFFSET, lastOffset);
        position = afterFirst == 0 ? 0 : positionAt(afterFirst - 1);
        long last = Math.max(positionAt(afterLast) + maxBytes, positionAt(afterLast + 1)) + MARGIN_BYTES;
        end = Math.min(Math.min(last, position + maxBytes + MAX_EXTRA_BYTES), segmentBytes);
        // These searches run only for their side effect: they cache the index pages that the read will search to apply
        // maxBytes.
        entryAbove(OffsetIndex.POSITION, position + maxBytes);
        entryAbove(OffsetIndex.POSITION, end);
    }

    private int entryAbove(int field, long value) {
        return pageStarts.firstAbove(offsets.count(), field, value, (entry, at) -> offsets.entry(entry)
                .getInt(at));
    }

    private long positionAt(int entry) {
        return entry < offsets.count() ? Math.max(0, offsets.entry(entry).getInt(OffsetIndex.POSITION)) : segmentBytes;
    }

    @Override
    public void release() {
        held.forEach(SharedFile::release);
    }
}
