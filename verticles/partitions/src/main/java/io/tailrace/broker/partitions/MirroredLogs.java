// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.AlignMirrored;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.log.LogRead;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The special rules for a partition that mirrors another cluster.
 *
 * <p>The leader of such a partition does not start epochs of its own in the log. So every replica holds a prefix of the
 * source's log, with the source's leader epochs, and followers detect divergence by those. A follower that was the
 * leader before may have a source epoch that the current leader has not copied yet.
 */
final class MirroredLogs {
    private static final Logger LOG = LoggerFactory.getLogger(MirroredLogs.class);

    /** The result of a client's write to a mirrored topic. The error code is one that every client retries. */
    private static final Append.Result READ_ONLY = Append.Result.refused(
            Errors.NOT_ENOUGH_REPLICAS,
            "The topic is a mirror of another cluster. It accepts writes after tailrace mirror switch.");

    private static final Append.Result RESTORING = Append.Result.refused(
            Errors.NOT_ENOUGH_REPLICAS,
            "The topic is being restored from a backup. It accepts writes when the restore is complete.");

    /**
     * The error for the mirror's appends when the disk is nearly full. The log itself would accept them, as it accepts
     * replicated batches, and they would use up the space that is reserved for the followers of other partitions.
     */
    private static final Append.Result NO_ROOM =
            Append.Result.refused(Errors.KAFKA_STORAGE_ERROR, "less than log.dir.min.free.bytes is free");

    private MirroredLogs() {}

    /**
     * Checks an append that comes from the mirror, or that goes to a mirrored partition. Returns null if the batches
     * may be appended. Otherwise returns the result to send instead.
     */
    static Append.@Nullable Result rejection(HostedPartition partition, Append request, Append.Part part, long nowMs) {
        if (request.origin() == Append.Origin.MIRROR) {
            if (!partition.isMirrored()) {
                return Append.Result.refused(Errors.FENCED_LEADER_EPOCH);
            }
            return partition.log().hasRoomForProducers(nowMs) ? null : NO_ROOM;
        }
        // Acknowledge a transaction marker without writing it. A local transaction cannot have records in a mirrored
        // partition, but it may have added the partition, and must be able to end.
        RecordBatchView batch = new RecordBatchView().over(part.records());
        boolean isMarker = request.origin() == Append.Origin.COORDINATOR && batch.next() && batch.isControl();
        if (isMarker) {
            return new Append.Result(Errors.NONE, -1, -1, -1, List.of(), null);
        }
        return ImportState.of(partition.topic()).filter(ImportState::isRestore).isPresent() ? RESTORING : READ_ONLY;
    }

    /**
     * Returns where the fetcher's last epoch ends in this log, for the divergence check. In a mirrored partition, the
     * fetcher may have a newer source epoch than this log. It then gets the end of this log's latest epoch, so that it
     * truncates instead of discarding its whole log.
     */
    static EpochEnd endForFetch(HostedPartition partition, Read.Part part) {
        PartitionLog log = partition.log();
        boolean isAhead = partition.isMirrored()
                && part.lastFetchedEpoch() > log.latestEpoch()
                && part.fetchOffset() > log.logStartOffset();
        return log.epochEnd(isAhead ? log.latestEpoch() : part.lastFetchedEpoch());
    }

    /**
     * Returns the end offset of a leader epoch, for a consumer that validates its position. In a mirrored partition the
     * latest epoch and later ones have no end, because a consumer that comes from the source cluster may be ahead of
     * the copy.
     */
    static EpochEnd endForConsumer(HostedPartition partition, int epoch) {
        return partition.isMirrored() && epoch >= Math.max(0, partition.log().latestEpoch())
                ? new EpochEnd(epoch, Long.MAX_VALUE)
                : partition.log().epochEnd(epoch);
    }

    static AlignMirrored.Reply align(
            AlignMirrored request, HostedPartitions partitions, LeaderHost leaders, long nowMs) {
        List<AlignMirrored.Result> results = new ArrayList<>(request.parts().size());
        for (AlignMirrored.Part part : request.parts()) {
            partitions.shardLog().makeRoom(results.size());
            HostedPartition partition = partitions.findOrCreate(part.partition(), nowMs);
            try {
                results.add(
                        partition == null
                                ? AlignMirrored.Result.refused(partitions.failure(part.partition()))
                                : align(partition, part, leaders, nowMs));
            } catch (StorageException offline) {
                LOG.error("{}: the mirrored log is offline", part.partition().topicPartition(), offline);
                results.add(AlignMirrored.Result.refused(Errors.KAFKA_STORAGE_ERROR));
            }
        }
        return new AlignMirrored.Reply(results);
    }

    private static AlignMirrored.Result align(
            HostedPartition partition, AlignMirrored.Part part, LeaderHost leaders, long nowMs) {
        PartitionLog log = partition.log();
        Errors error =
                partition.isMirrored() ? Lookups.check(partition, part.leaderEpoch()) : Errors.FENCED_LEADER_EPOCH;
        if (error != Errors.NONE || log.nextOffset() != log.logEndOffset()) {
            return AlignMirrored.Result.refused(error == Errors.NONE ? Errors.OFFSET_NOT_AVAILABLE : error);
        }
        long end = log.logEndOffset();
        long start =
                Math.min(part.sourceStart(), Math.min(end, partition.leader().highWatermark()));
        if (part.diverging() != null) {
            truncate(log, part.diverging());
        } else if (part.sourceStart() > end) {
            log.truncateFullyAndStartAt(part.sourceStart());
        } else if (start > log.logStartOffset()) {
            log.advanceLogStart(start);
            leaders.onLogChanged(partition, nowMs);
        }
        if (log.logEndOffset() != end) {
            leaders.step(partition, new LeaderEvent.Realigned<>(log.logEndOffset()), nowMs);
            leaders.step(partition, new LeaderEvent.Synced<>(log.durableEndOffset()), nowMs);
            leaders.onLogChanged(partition, nowMs);
        }
        return new AlignMirrored.Result(
                Errors.NONE,
                log.logStartOffset(),
                log.logEndOffset(),
                log.latestEpoch(),
                part.sourceStart() < 0 ? lastBatch(log) : null);
    }

    private static AlignMirrored.@Nullable BatchIdentity lastBatch(PartitionLog log) {
        long end = log.logEndOffset();
        if (!(log.read(end - 1, 1, end, true) instanceof LogRead.Records found)) {
            return null;
        }
        try {
            if (found.isEmpty()) {
                return null;
            }
            ByteBuffer bytes = ByteBuffer.allocate(found.sizeBytes());
            found.slices().forEach(slice -> slice.copyTo(bytes));
            return AlignMirrored.BatchIdentity.of(new RecordBatchView().at(bytes.flip(), 0));
        } finally {
            found.release();
        }
    }

    /**
     * Truncates the log to where it diverges from the source, as a follower does (KIP-279). The mirror requests this
     * only if the log is empty or the operator has agreed.
     */
    private static void truncate(PartitionLog log, EpochEnd source) {
        EpochEnd ours = log.epochEnd(source.epoch());
        long offset = ours.isDefined() ? Math.min(ours.endOffset(), source.endOffset()) : source.endOffset();
        LOG.warn(
                "{}: the source has lost records that were mirrored; truncating from {} to {}",
                log.topicPartition(),
                log.logEndOffset(),
                offset);
        if (offset < log.logStartOffset()) {
            log.truncateFullyAndStartAt(offset);
        } else {
            log.truncateTo(offset);
        }
    }
}
