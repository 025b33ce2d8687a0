// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import io.tailrace.log.segment.SegmentRange;
import io.tailrace.log.segment.Segments;

/**
 * Finds segments that were removed from the middle of a log. Loading a log does not notice that, and a read skips the
 * offsets as it skips those that compaction has removed. The methods throw {@link
 * io.tailrace.log.disk.StorageException} under the same conditions as those of {@link PartitionLog}.
 */
public final class MissingSegments {
    /** Returned if no segment is missing at the offset, or if there is no next segment. */
    public static final long NONE = -1;

    /** A segment that covers more offsets may be followed by an intended gap. A log loses its markers when it moves. */
    private static final long MAX_SEGMENT_OFFSETS = Integer.MAX_VALUE / 4;

    private MissingSegments() {}

    /**
     * Returns the end of the hole in which an offset lies, or {@link #NONE}. Only a very wide gap lets a sealed segment
     * end before the next one begins. Compaction keeps the header of a segment's last batch, and a copy that skips
     * offsets has the gap inside a segment.
     */
    public static long holeEnd(PartitionLog log, long offset) {
        LogState state = log.state();
        return state.guarded(() -> {
            Segments segments = state.loaded().segments();
            int index = segments.floor(offset);
            if (offset < state.logStartOffset()
                    || index < 0
                    || index == segments.all().size() - 1) {
                return NONE;
            }
            long end = segments.upperBound(index);
            SegmentRange range = segments.range(offset, 1, end, true);
            if (range != null) {
                range.file().release();
                return NONE;
            }
            boolean isWide = end - segments.all().get(index).baseOffset() > MAX_SEGMENT_OFFSETS;
            return isWide || hasGapMarker(state, end) ? NONE : end;
        });
    }

    /** Returns the start of the hole after the segment with this offset, or {@link Long#MAX_VALUE} if there is none. */
    public static long nextHole(PartitionLog log, long offset) {
        long next = nextSegment(log, offset);
        if (next == NONE || holeEnd(log, next - 1) == NONE) {
            return Long.MAX_VALUE;
        }
        long low = offset;
        long high = next - 1;
        while (low < high) {
            long middle = low + (high - low) / 2;
            if (holeEnd(log, middle) == NONE) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return high;
    }

    private static boolean hasGapMarker(LogState state, long baseOffset) {
        String prefix = SegmentFiles.name(baseOffset, ".");
        return new SegmentListing(
                        state.shard().resources().disk(), state.files().directory())
                .names().stream().anyMatch(name -> name.startsWith(prefix) && name.endsWith(".gap"));
    }

    /** Returns the offset at which the segment after the one with this offset begins, or {@link #NONE}. */
    public static long nextSegment(PartitionLog log, long offset) {
        LogState state = log.state();
        return state.guarded(() -> {
            Segments segments = state.loaded().segments();
            int index = Math.max(0, segments.floor(offset));
            return index == segments.all().size() - 1 ? NONE : segments.upperBound(index);
        });
    }
}
