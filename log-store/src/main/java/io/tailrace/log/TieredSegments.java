// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.LogConfig.RetentionConfig;
import io.tailrace.log.retention.RetainedSegment;
import io.tailrace.log.segment.SegmentRange;
import java.util.ArrayList;
import java.util.List;

/** The operations on a log whose older records are in a remote store. They throw as those of {@link PartitionLog} do. */
public final class TieredSegments {
    /**
     * How long a producer may retry its last batch: librdkafka's delivery timeout, which is longer than Java's. The
     * batch stays in the local log for this long, because a new replica copies only that log and could not detect the
     * duplicate otherwise.
     */
    static final long RETRY_WINDOW_MS = 300_000;

    private static final RetentionConfig KEEP_NOTHING = new RetentionConfig(true, -1, 0);

    private TieredSegments() {}

    /** Returns the segments from {@code offset} on. The first one counts only the batches from there. */
    public static List<RetainedSegment> from(PartitionLog log, long offset, long nowMs) {
        LogState state = log.state();
        return state.guarded(() -> {
            List<RetainedSegment> segments = new ArrayList<>(RetentionPass.describe(state, nowMs));
            RetainedSegment active = segments.getLast();
            segments.removeIf(segment -> segment.endOffset() <= offset);
            if (segments.isEmpty()) {
                return List.of(new RetainedSegment(offset, offset, 0, active.newestMs()));
            }
            RetainedSegment first = segments.getFirst();
            if (first.baseOffset() < offset) {
                long bytes = bytesBetween(state, offset, first.endOffset());
                segments.set(0, new RetainedSegment(offset, first.endOffset(), bytes, first.newestMs()));
            }
            return segments;
        });
    }

    private static long bytesBetween(LogState state, long offset, long segmentEnd) {
        SegmentRange range = state.loaded().segments().range(offset, Integer.MAX_VALUE, segmentEnd, true);
        if (range == null) {
            return 0;
        }
        range.file().release();
        return range.sizeBytes();
    }

    /**
     * Applies the local retention to the segments below {@code uploadedEnd}. On a low disk it deletes all of them, and
     * frees their space without {@code file.delete.delay.ms}.
     *
     * @return the number of deleted segments
     */
    public static int deleteUploaded(PartitionLog log, long uploadedEnd, long highWatermark, long nowMs) {
        long end = Math.min(uploadedEnd, highWatermark);
        if (log.isDiskLow(nowMs)) {
            int deleted = log.deleteOldSegments(KEEP_NOTHING, nowMs, end);
            log.state().shard().removals().skipDelay(log.state().files().directory(), nowMs);
            return deleted;
        }
        long retried = log.producers().firstRetriableOffset(nowMs - RETRY_WINDOW_MS);
        return log.deleteOldSegments(nowMs, Math.min(end, Math.max(retried, log.logStartOffset())));
    }
}
