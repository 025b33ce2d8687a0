// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.segment.DirectoryPrefetch;
import io.tailrace.log.segment.Prefetch;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentPrefetch;
import io.tailrace.log.segment.Segments;
import java.util.Optional;

/**
 * Creates the {@link Prefetch} for an operation on a log, with which another thread loads the needed file pages into
 * the page cache beforehand. The caller must release it.
 */
public final class Prefetches {

    private Prefetches() {}

    /**
     * Returns a prefetch of the pages that loading the log will read, or empty if the log is loaded or offline. Call it
     * first, because the other methods of this class load the log on the calling thread.
     */
    public static Optional<Prefetch> ofUnloaded(PartitionLog log) {
        LogState state = log.state();
        return log.isInMemory() || !log.isOnline()
                ? Optional.empty()
                : Optional.of(new DirectoryPrefetch(
                        state.shard().resources().disk(), state.files().directory()));
    }

    /**
     * Returns a prefetch of the pages that {@link PartitionLog#read} will need. With {@code withAborted}, it includes
     * those for {@link PartitionLog#abortedTransactions}.
     */
    public static Optional<Prefetch> ofRead(PartitionLog log, long offset, int maxBytes, boolean withAborted) {
        return log.state()
                .guarded(() ->
                        Optional.ofNullable(SegmentPrefetch.ofRead(log.segments(), offset, maxBytes, withAborted)));
    }

    /**
     * Returns a prefetch of the pages that {@link PartitionLog#offsetForTimestamp} will need or, if the timestamp is
     * negative, {@link PartitionLog#maxTimestamp}.
     */
    public static Optional<Prefetch> ofSearch(PartitionLog log, long timestampMs) {
        return log.state().guarded(() -> {
            Segments segments = log.segments();
            long wantedMs = timestampMs >= 0
                    ? timestampMs
                    : segments.all().stream().mapToLong(Segment::maxTimestampMs).reduce(0, Math::max);
            return Optional.ofNullable(SegmentPrefetch.ofSearch(segments, wantedMs, log.logStartOffset()));
        });
    }
}
