// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.LogConfig;
import io.tailrace.log.txn.AbortedTransaction;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * An immutable snapshot of a log, taken by the shard thread for a cleaner thread.
 *
 * @param directory the partition's directory
 * @param config the topic's configuration
 * @param segments the sealed segments, in offset order
 * @param bounds the offsets that limit cleaning
 * @param aborted the aborted transactions of the sealed segments, in any order
 * @param lastBatches the last batch of each known producer, by producer id
 */
public record CleanableLog(
        Path directory,
        LogConfig config,
        List<SealedSegment> segments,
        Bounds bounds,
        List<AbortedTransaction> aborted,
        Map<Long, LastBatch> lastBatches) {

    /**
     * The offsets that limit a compaction pass.
     *
     * @param logStartOffset records below it await deletion
     * @param firstDirtyOffset the exclusive end of the last pass, or 0 if there was none
     * @param activeBaseOffset the base offset of the active segment
     * @param lastStableOffset at most the high watermark; records above it may be truncated or undecided
     * @param keepsDeletionsFrom tombstones and markers from here on stay beyond their horizon, because a replica needs them
     */
    public record Bounds(
            long logStartOffset,
            long firstDirtyOffset,
            long activeBaseOffset,
            long lastStableOffset,
            long keepsDeletionsFrom) {

        public Bounds(long logStartOffset, long firstDirtyOffset, long activeBaseOffset, long lastStableOffset) {
            this(logStartOffset, firstDirtyOffset, activeBaseOffset, lastStableOffset, Long.MAX_VALUE);
        }
    }

    public CleanableLog {
        segments = List.copyOf(segments);
        aborted = List.copyOf(aborted);
        lastBatches = Map.copyOf(lastBatches);
    }
}
