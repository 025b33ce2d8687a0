// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.segment.DirectoryPrefetch;
import io.tailrace.log.segment.Prefetch;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentPrefetch;
import io.tailrace.log.segment.Segments;
import java.util.Optional;

/** Finds the pages that an operation on a log will read, for another thread to load. The caller releases them. */
public final class Prefetches {

    private Prefetches() {}

    /**
     * Returns the pages that loading the log into memory will read, or empty if it is loaded or offline. The other
     * methods load the log themselves.
     */
    public static Optional<Prefetch> ofUnloaded(PartitionLog log) {
        LogState state = log.state();
        return log.isInMemory() || !log.isOnline()
                ? Optional.empty()
                : Optional.of(new DirectoryPrefetch(
                        state.shard().bench().disk(), state.files().directory()));
    }

    /** Returns the pages for {@link PartitionLog#read}, and optionally for {@link PartitionLog#abortedTransactions}. */
    public static Optional<Prefetch> ofRead(PartitionLog log, long offset, int maxBytes, boolean withAborted) {
        return log.state()
                .guarded(() ->
                        Optional.ofNullable(SegmentPrefetch.ofRead(log.segments(), offset, maxBytes, withAborted)));
    }

    /** Returns the pages for {@link PartitionLog#offsetForTimestamp}, or with a negative time for {@link PartitionLog#maxTimestamp}. */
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
