// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.RecallRecords;
import io.tailrace.cluster.bus.RecallRecords.Reply;
import io.tailrace.cluster.bus.RecallRecords.Waiting;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.LogPrefix;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.WeakHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The shard's part in a {@link Recall}: it prepends downloaded records to a log, and tells when the log is complete. */
final class RecalledLogs {
    private static final Logger LOG = LoggerFactory.getLogger(RecalledLogs.class);

    private final LogHoles holes = new LogHoles();

    /** For each log, the offset of an attached record that cannot be recalled, so that it is not downloaded again. */
    private final Map<PartitionLog, Long> unfinished = new WeakHashMap<>();

    Reply handle(RecallRecords request, HostedPartitions partitions, long nowMs) {
        HostedPartition partition = partitions.find(request.partition(), nowMs);
        RemoteLog remote = partition == null ? null : partition.remote();
        if (partition == null
                || remote == null
                || !Recall.isOn(partition.topic().configs())) {
            return new Waiting("the replica is not ready", false);
        }
        PartitionLog log = partition.log();
        if (!log.isOnline() || partition.isCorrupt()) {
            return new Waiting("the local log is offline or damaged", true);
        }
        if (partitions.shardLog().moves().underWay().stream()
                .anyMatch(move -> move.log().topicPartition().equals(log.topicPartition()))) {
            return new Waiting("the log is moving to another directory", false);
        }
        try {
            LogPrefix prefix = request.downloaded();
            LogPrefix.Outcome outcome = prefix == null || lacksMarker(prefix, log, remote)
                    ? null
                    : prefix.prependTo(log, remote.startOffset());
            if (outcome == LogPrefix.Outcome.DIVERGED) {
                LOG.error("{}: the local log differs from the remote store below its start", log.topicPartition());
                partitions.foundCorrupt(request.partition(), nowMs);
                return new Waiting("the local log differs from the remote store", true);
            }
            TieredLogs.applyRemoteStart(partition);
            // Also without a change: a follower that was between two fetches during the last one has missed the start.
            partitions.onLogChanged(partition, nowMs);
            return describe(partition, remote);
        } catch (StorageException failed) {
            return new Waiting("the local log cannot be written: " + failed.getMessage(), true);
        }
    }

    /** An attached log ends with its last upload, and so may lack the markers of its last transactions. */
    private boolean lacksMarker(LogPrefix prefix, PartitionLog log, RemoteLog remote) {
        long attachedEnd = remote.origins().stream()
                .mapToLong(RemoteLog.Origin::endOffset)
                .filter(end -> end >= prefix.endOffset())
                .min()
                .orElse(-1);
        if (attachedEnd < 0 || prefix.endOffset() != log.logStartOffset()) {
            return false;
        }
        OptionalLong offset = prefix.lastUnfinishedOffset(log, remote.startOffset(), attachedEnd);
        offset.ifPresent(it -> unfinished.put(log, it));
        return offset.isPresent();
    }

    private Reply describe(HostedPartition partition, RemoteLog remote) {
        PartitionLog log = partition.log();
        long start = log.logStartOffset();
        if (log.logEndOffset() < remote.endOffset() || start < remote.startOffset()) {
            return new Waiting("the replica is catching up with its leader", false);
        }
        if (start > remote.endOffset()) {
            return new Waiting(
                    "offsets " + remote.endOffset() + " to " + (start - 1)
                            + " are neither in the remote store nor in this log",
                    true);
        }
        long unfinishedOffset = unfinished.getOrDefault(log, -1L);
        if (unfinishedOffset >= remote.startOffset()) {
            return new Waiting(
                    "the attached transaction at offset " + unfinishedOffset
                            + " has lost its marker, and would stay open in a local log. Cancel the recall, or let"
                            + " retention or DeleteRecords pass that offset",
                    true);
        }
        if (start > remote.startOffset()) {
            return LogPrefix.of(log)
                    .<Reply>map(RecallRecords.Lacking::new)
                    .orElse(new Waiting("retention has yet to delete a segment", false));
        }
        if (holes.search(partition, remote) >= 0 || !holes.isSearched(log)) {
            return new Waiting("the log is being searched for missing segments, or lacks one", false);
        }
        // Without tiering, a follower adopts the start of its leader's log. So it must have seen the lowered one.
        long leaderStart = partition.leader().isLeading()
                ? start
                : partition.follower().isFollowing() ? partition.follower().leaderLogStart() : -1;
        if (leaderStart < 0 || leaderStart > start) {
            return new Waiting("the leader does not have all records yet", false);
        }
        return log.isStartDurable() ? new RecallRecords.Complete() : new Waiting("the log is being synced", false);
    }
}
