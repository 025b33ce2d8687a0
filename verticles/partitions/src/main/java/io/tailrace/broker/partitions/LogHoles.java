// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.MissingSegments;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the replicas that have lost segment files, on leaders and followers. If the records are not
 * uploaded and another replica should have them, the log counts as corrupt, and is copied again. Files are removed
 * while a node is stopped, so each log is searched once. Confined to the shard's thread.
 */
final class LogHoles {
    private static final Logger LOG = LoggerFactory.getLogger(LogHoles.class);

    /** Keeps a step short, because each segment may cost a read from the disk. */
    private static final int SEGMENTS_PER_STEP = 8;

    /** The most segments of all logs that one call of {@link #searchUntiered} reads. */
    private static final int SEGMENTS_PER_ROUND = 64;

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

    /** Continues the search in the replicated logs that are in memory and not tiered. */
    void searchUntiered(Iterable<HostedPartition> partitions) {
        int left = SEGMENTS_PER_ROUND;
        for (HostedPartition partition : partitions) {
            PartitionLog log = partition.log();
            if (!log.isInMemory() || isSearched(log) || !isReplicatedLocally(partition) || partition.isCorrupt()) {
                continue;
            }
            try {
                long offset = Math.max(positions.getOrDefault(log, 0L), log.logStartOffset());
                long next = log.isOnline() ? MissingSegments.nextSegment(log, offset) : MissingSegments.NONE;
                while (next >= 0 && left-- > 0 && !reportHole(partition, next - 1)) {
                    offset = next;
                    next = MissingSegments.nextSegment(log, offset);
                }
                positions.put(log, next < 0 && log.isOnline() ? DONE : offset);
            } catch (StorageException unreadable) {
                LOG.warn("{}: could not be checked for missing segments", log.topicPartition(), unreadable);
            }
            if (left <= 0) {
                return;
            }
        }
    }

    /** The only replica of a partition serves what it has, as it does after the loss of its first segments. */
    private static boolean isReplicatedLocally(HostedPartition partition) {
        return partition.remote() == null && partition.image().replicas().size() > 1;
    }

    /** Marks the log as corrupt if the offset lies in a hole, and returns true if it does. */
    private static boolean reportHole(HostedPartition partition, long offset) {
        long holeEnd = MissingSegments.holeEnd(partition.log(), offset);
        if (holeEnd >= 0 && !partition.isCorrupt()) {
            LOG.error(
                    "{}: a segment that ends at offset {} is missing; the log needs another replica's copy",
                    partition.log().topicPartition(),
                    holeEnd);
        }
        if (holeEnd >= 0) {
            partition.foundHole(holeEnd);
        }
        return holeEnd >= 0;
    }

    /**
     * Returns true if a read must fail because its offset lies in a hole. A follower gets past a hole that nobody can
     * fill, because it would otherwise never join the ISR.
     */
    static boolean blocks(HostedPartition partition, long offset, boolean isFollower) {
        RemoteLog remote = partition.remote();
        if (remote == null) {
            return isReplicatedLocally(partition)
                    && reportHole(partition, offset)
                    && !(isFollower && partition.coverage().maySkipHole());
        }
        return (!isFollower || offset < remote.endOffset() || hasInSyncPeer(partition))
                && MissingSegments.holeEnd(partition.log(), offset) >= 0;
    }

    /** Returns the error for a read that {@link #blocks}. It is retriable while the records may be somewhere else. */
    static Errors error(HostedPartition partition, long offset, boolean isFollower) {
        RemoteLog remote = partition.remote();
        boolean isLost = !isFollower
                && remote != null
                && offset >= remote.endOffset()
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
            partition.foundHole(endOffset);
        }
    }
}
