// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.MissingSegments;
import io.tailrace.log.PartitionLog;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the replicas of tiered partitions that have lost segment files, on leaders and followers. If the records are not
 * uploaded and another replica should have them, the log counts as corrupt, and is copied again. Files are removed
 * while a node is stopped, so each log is searched once. Confined to the shard's thread.
 */
final class LogHoles {
    private static final Logger LOG = LoggerFactory.getLogger(LogHoles.class);

    /** Keeps a step short, because each segment may cost a read from the disk. */
    private static final int SEGMENTS_PER_STEP = 8;

    private static final long DONE = Long.MAX_VALUE;

    /** For each log, the offset at which the search continues. It stays before a hole until that is gone. */
    private final Map<PartitionLog, Long> positions = new WeakHashMap<>();

    boolean isSearched(PartitionLog log) {
        return positions.getOrDefault(log, 0L) == DONE;
    }

    /** Continues the search. Returns the end of the first hole if it begins below the end of the remote log, or -1. */
    long search(HostedPartition partition, RemoteLog remote) {
        PartitionLog log = partition.log();
        if (isSearched(log)) {
            return MissingSegments.NONE;
        }
        long offset = Math.max(positions.getOrDefault(log, 0L), log.logStartOffset());
        long holeEnd = MissingSegments.NONE;
        for (int step = 0; step < SEGMENTS_PER_STEP && offset != DONE && holeEnd < 0; step++) {
            long next = MissingSegments.nextSegment(log, offset);
            holeEnd = next < 0 ? MissingSegments.NONE : MissingSegments.holeEnd(log, next - 1);
            if (holeEnd < 0) {
                offset = next < 0 ? DONE : next;
            }
        }
        boolean startsLate = log.logStartOffset() > remote.endOffset();
        positions.put(log, startsLate && offset == DONE ? log.logEndOffset() : offset);
        if (holeEnd > remote.endOffset() && hasInSyncPeer(partition)) {
            reportLoss(partition, holeEnd);
        } else if (startsLate && hasFullerPeer(partition, remote)) {
            reportLoss(partition, log.logStartOffset());
        }
        boolean isUploaded = holeEnd <= remote.endOffset() || MissingSegments.holeEnd(log, remote.endOffset() - 1) >= 0;
        return isUploaded ? holeEnd : MissingSegments.NONE;
    }

    /**
     * Returns true if a read must fail because its offset lies in a hole. A follower gets past a hole that nobody can
     * fill, because it would otherwise never join the ISR.
     */
    static boolean blocks(HostedPartition partition, long offset, boolean isFollower) {
        RemoteLog remote = partition.remote();
        return remote != null
                && (!isFollower || offset < remote.endOffset() || hasInSyncPeer(partition))
                && MissingSegments.holeEnd(partition.log(), offset) >= 0;
    }

    /** Returns the error for a read that {@link #blocks}. It is retriable while the records may be somewhere else. */
    static Errors error(HostedPartition partition, long offset, boolean isFollower) {
        boolean isLost = !isFollower
                && offset >= Objects.requireNonNull(partition.remote()).endOffset()
                && partition.leader().isLeading()
                && partition.image().replicas().size() == 1;
        return isLost ? Errors.CORRUPT_MESSAGE : Errors.KAFKA_STORAGE_ERROR;
    }

    /** Returns true if this replica leads, and knows that no replica's log starts below an offset. */
    static boolean isLastCopy(HostedPartition partition, long localStart) {
        return partition.leader().isLeading()
                && !partition.isMirrored()
                && partition.image().isr().size()
                        == partition.image().replicas().size()
                && partition.leader().lowWatermark(localStart) == localStart;
    }

    private static boolean hasInSyncPeer(HostedPartition partition) {
        return partition.image().isr().size() > (partition.leader().isLeading() ? 1 : 0);
    }

    /** Returns true if the log of another replica starts earlier. If none does, a new copy would not help. */
    static boolean hasFullerPeer(HostedPartition partition, RemoteLog remote) {
        long localStart = partition.log().logStartOffset();
        if (partition.leader().isLeading()) {
            long lowest = partition.leader().lowWatermark(localStart);
            return lowest >= 0 && lowest < localStart;
        }
        long leaderStart = partition.follower().leaderLogStart();
        return partition.follower().isFollowing() && leaderStart >= 0 && leaderStart <= remote.endOffset();
    }

    /** A restore from a backup moves the local start on purpose, so a log that is being filled is left alone. */
    static void reportLoss(HostedPartition partition, long endOffset) {
        if (!partition.isMirrored() && !partition.isCorrupt()) {
            LOG.error(
                    "{}: the local log lacks records below offset {} that are not uploaded; it needs another replica's copy",
                    partition.log().topicPartition(),
                    endOffset);
            partition.foundCorrupt();
        }
    }
}
