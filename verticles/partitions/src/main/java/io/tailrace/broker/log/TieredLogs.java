// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.bus.DescribeSegments;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.LogRead;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.TieredSegments;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.txn.AbortedTransaction;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shard's work for tiered partitions (docs/decisions/0058). {@link PartitionLog} and replication are unaware of the
 * remote store: for them, the log starts at its first local record.
 */
final class TieredLogs {
    private static final Logger LOG = LoggerFactory.getLogger(TieredLogs.class);

    /**
     * The maximum number of aborted transactions in one object that is uploaded to the remote store, because readers
     * keep that list in memory. If an object would have more, fewer batches are put into it, down to 256 KiB.
     */
    private static final int MAX_ABORTED = 4_096;

    private static final int MIN_OBJECT_BYTES = 256 << 10;

    private TieredLogs() {}

    /**
     * Makes sure that a new leader's local log continues where the uploaded records end, and restarts it there if not.
     * After an unclean election or the loss of a disk, the leader could otherwise assign offsets that already belong to
     * other records in the remote store.
     */
    static void continueRemoteLog(HostedPartition partition) {
        RemoteLog remote = partition.remote();
        if (remote == null) {
            return;
        }
        PartitionLog log = partition.log();
        if (log.logEndOffset() < remote.endOffset() || hasDiverged(log, remote)) {
            LOG.warn(
                    "{}: the local log ends at {} and {} the remote store; it restarts at {}",
                    log.topicPartition(),
                    log.logEndOffset(),
                    log.logEndOffset() < remote.endOffset() ? "lacks records of" : "differs from",
                    remote.endOffset());
            log.truncateFullyAndStartAt(remote.endOffset());
        }
        partition.committedTo(remote.endOffset());
    }

    private static boolean hasDiverged(PartitionLog log, RemoteLog remote) {
        if (remote.lastEpoch() < 0 || log.logStartOffset() >= remote.endOffset()) {
            return false;
        }
        int epoch = log.epochAt(remote.endOffset() - 1);
        return epoch >= 0 && epoch != remote.lastEpoch();
    }

    /**
     * Applies the local retention of a tiered partition. Only segments that have been uploaded are deleted. Returns the
     * number of deleted segments.
     */
    static int deleteUploaded(HostedPartition partition, long nowMs) {
        PartitionLog log = partition.log();
        RemoteLog remote = partition.remote();
        long highWatermark = partition.leader().highWatermark();
        if (remote != null) {
            log.advanceLogStart(Math.min(remote.startOffset(), highWatermark));
        }
        long uploadedEnd = Math.max(log.logStartOffset(), remote == null ? 0 : remote.endOffset());
        return TieredSegments.deleteUploaded(log, uploadedEnd, highWatermark, nowMs);
    }

    static DescribeSegments.Reply describe(DescribeSegments request, HostedPartitions partitions, long nowMs) {
        partitions.shardLog().makeRoom(0);
        HostedPartition partition = partitions.find(request.partition(), nowMs);
        Errors error =
                partition == null ? Errors.NOT_LEADER_OR_FOLLOWER : Lookups.check(partition, request.leaderEpoch());
        if (partition == null || error != Errors.NONE) {
            return DescribeSegments.Reply.refused(error);
        }
        PartitionLog log = partition.log();
        long highWatermark = partition.leader().highWatermark();
        try {
            return new DescribeSegments.Reply(
                    Errors.NONE,
                    log.logStartOffset(),
                    log.lastStableOffset(highWatermark),
                    highWatermark,
                    TieredSegments.from(log, request.fromOffset(), nowMs),
                    log.isDiskLow(nowMs));
        } catch (StorageException offline) {
            return DescribeSegments.Reply.refused(Errors.KAFKA_STORAGE_ERROR);
        }
    }

    static ReadForUpload.Reply read(ReadForUpload request, HostedPartitions partitions, long nowMs) {
        HostedPartition partition = partitions.find(request.partition(), nowMs);
        Errors error =
                partition == null ? Errors.NOT_LEADER_OR_FOLLOWER : Lookups.check(partition, request.leaderEpoch());
        if (partition == null || error != Errors.NONE) {
            return ReadForUpload.Reply.refused(error);
        }
        PartitionLog log = partition.log();
        LogRead.Records records = LogRead.Records.empty(request.fromOffset());
        try {
            long end = Math.min(
                    request.toExclusive(),
                    log.lastStableOffset(partition.leader().highWatermark()));
            for (int maxBytes = request.maxBytes(); ; maxBytes /= 4) {
                if (!(log.read(request.fromOffset(), maxBytes, end, true) instanceof LogRead.Records found)) {
                    return ReadForUpload.Reply.refused(
                            log.isOnline() ? Errors.OFFSET_OUT_OF_RANGE : Errors.KAFKA_STORAGE_ERROR);
                }
                records = found;
                List<AbortedTransaction> aborted = log.abortedTransactions(request.fromOffset(), records.endOffset());
                if (aborted.size() <= MAX_ABORTED || maxBytes <= MIN_OBJECT_BYTES) {
                    return new ReadForUpload.Reply(Errors.NONE, records, aborted);
                }
                records.release();
            }
        } catch (StorageException offline) {
            records.release();
            return ReadForUpload.Reply.refused(Errors.KAFKA_STORAGE_ERROR);
        }
    }
}
