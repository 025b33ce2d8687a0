// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.PartitionLog;
import java.nio.channels.FileChannel;

/**
 * Evicts the older records of follower logs from the page cache. No client reads those records here, so they would only
 * displace the records of leaders. The newest {@value #KEPT_BYTES} bytes stay, for consumers after a change of leader.
 * Confined to the shard's thread.
 */
final class FollowerPages {

    /** Removes a part of a file from the page cache. It never discards data that is not on disk. */
    @FunctionalInterface
    interface Cache {
        void release(FileChannel file, long position, long bytes);
    }

    static final int KEPT_BYTES = 4 << 20;

    /**
     * A follower evicts its older records from the page cache each time it has replicated this many bytes of a
     * partition.
     */
    static final int STEP_BYTES = 2 << 20;

    /**
     * Each range that is evicted from the page cache overlaps the previous one by this much. The second attempt is
     * needed because the kernel does not evict dirty pages, nor large pages that a range covers only in part.
     */
    private static final int OVERLAP_BYTES = 2 * STEP_BYTES;

    private final Cache cache;
    private final boolean followersServe;

    /** @param followersServe whether consumers read from followers */
    FollowerPages(Cache cache, boolean followersServe) {
        this.cache = cache;
        this.followersServe = followersServe;
    }

    /**
     * Evicts older records from the page cache if enough new ones have been replicated. Call this after the follower
     * has written fetched records.
     */
    void written(HostedPartition partition) {
        long copiedBytes = partition.takeCopiedBytes(STEP_BYTES);
        PartitionLog log = partition.log();
        boolean isReadAgain = followersServe || log.config().compaction().compacts();
        if (copiedBytes == 0 || isReadAgain) {
            return;
        }
        partition.tail().clear();
        long endOffset = log.logEndOffset();
        if (log.read(endOffset - 1, 0, endOffset, true) instanceof LogRead.Records lastBatch) {
            try {
                lastBatch.slices().forEach(slice -> releaseBefore(slice, copiedBytes));
            } finally {
                lastBatch.release();
            }
        }
    }

    /**
     * Evicts the recently replicated records from the page cache, except for the newest {@link #KEPT_BYTES}. Only the
     * segment of the last batch is handled; the end of an earlier segment stays cached until the kernel needs the
     * memory.
     */
    private void releaseBefore(LogSlice lastBatch, long copiedBytes) {
        if (lastBatch instanceof LogSlice.OfFile it && it.position() > KEPT_BYTES) {
            long end = it.position() - KEPT_BYTES;
            long start = Math.max(0, end - copiedBytes - OVERLAP_BYTES);
            it.file().file().channel().ifPresent(file -> cache.release(file, start, end - start));
        }
    }
}
