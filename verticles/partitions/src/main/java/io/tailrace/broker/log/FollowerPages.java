// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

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

    /** A follower releases pages each time it has copied this much. */
    static final int STEP_BYTES = 2 << 20;

    /**
     * The overlap between successive released ranges. It is needed because the kernel keeps pages that are not written
     * yet, and large pages that a range covers only in part.
     */
    private static final int OVERLAP_BYTES = 2 * STEP_BYTES;

    private final Cache cache;
    private final boolean followersServe;

    /** @param followersServe whether consumers read from followers */
    FollowerPages(Cache cache, boolean followersServe) {
        this.cache = cache;
        this.followersServe = followersServe;
    }

    /** Call this when the follower has written copied records. */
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
     * Releases the pages of the recently copied records, except the newest ones. Only the last batch's segment is
     * handled; the end of an earlier segment stays cached until the kernel needs the memory.
     */
    private void releaseBefore(LogSlice lastBatch, long copiedBytes) {
        if (lastBatch instanceof LogSlice.OfFile it && it.position() > KEPT_BYTES) {
            long end = it.position() - KEPT_BYTES;
            long start = Math.max(0, end - copiedBytes - OVERLAP_BYTES);
            it.file().file().channel().ifPresent(file -> cache.release(file, start, end - start));
        }
    }
}
