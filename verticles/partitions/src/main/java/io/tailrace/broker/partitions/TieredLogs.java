// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.DescribeSegments;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.replication.DeletionRule;
import io.tailrace.cluster.replication.DeletionRule.LocalCopy;
import io.tailrace.log.LogRead;
import io.tailrace.log.MissingSegments;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.TieredSegments;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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

    private final Context shard;
    private final HostedPartitions partitions;
    private final Optional<RemoteStore> store;

    /** The partitions whose objects are being checked. */
    private final Set<PartitionKey> confirming = new HashSet<>();

    private final LogHoles holes = new LogHoles();
    private boolean isStopped;

    TieredLogs(Context shard, HostedPartitions partitions, Optional<RemoteStore> store) {
        this.shard = shard;
        this.partitions = partitions;
        this.store = store;
    }

    void stop() {
        isStopped = true;
    }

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
        if (DeletionRule.mustRestart(
                remote, log.logStartOffset(), log.logEndOffset(), log::latestEpoch, log::epochAt)) {
            if (log.logEndOffset() == 0) {
                // A topic was attached, or the replica is new.
                LOG.info(
                        "{}: the empty local log continues the remote store at {}",
                        log.topicPartition(),
                        remote.endOffset());
            } else {
                LOG.warn(
                        "{}: the local log ends at {} and {} the remote store; it restarts at {}",
                        log.topicPartition(),
                        log.logEndOffset(),
                        log.logEndOffset() < remote.endOffset() ? "lacks records of" : "differs from",
                        remote.endOffset());
            }
            log.truncateFullyAndStartAt(remote.endOffset());
        }
        partition.committedTo(remote.endOffset());
    }

    /** Passes the leader's log start offset to a follower. A tiered follower adopts it as {@link DeletionRule} allows. */
    static void followStart(HostedPartition partition, long leaderStart) {
        if (partition.remote() == null) {
            partition.log().advanceLogStart(leaderStart);
        } else {
            partition.leaderStartOffset(leaderStart);
            applyRemoteStart(partition);
        }
    }

    /** Raises the local start to the start of the remote log. Returns true if it has moved. */
    static boolean applyRemoteStart(HostedPartition partition) {
        RemoteLog remote = partition.remote();
        long end = remote == null
                ? 0
                : DeletionRule.orderedEnd(remote, partition.leader().highWatermark());
        boolean moves = end > partition.log().logStartOffset();
        if (moves) {
            partition.log().advanceLogStart(end);
        }
        return moves;
    }

    /** Returns true if {@link #retain} has work besides the local retention. It loads no log. */
    boolean mayDelete(PartitionKey key, PartitionLog log, long nowMs) {
        RemoteLog remote = partitions.remoteLog(key);
        if (remote == null || !log.isOnline()) {
            return false;
        }
        HostedPartition open = partitions.hosted(key);
        long leaderStart = open == null || open.leader().isLeading() ? 0 : open.leaderStartOffset();
        return !holes.isSearched(log)
                || log.logStartOffset()
                        < Math.min(remote.endOffset(), log.isDiskLow(nowMs) ? Long.MAX_VALUE : leaderStart);
    }

    /** Deletes the local records that {@link DeletionRule} allows. Uploaded ones go when the store has responded. */
    void retain(HostedPartition partition, long nowMs) {
        if (applyRemoteStart(partition)) {
            partitions.onLogChanged(partition, nowMs);
        }
        PartitionLog log = partition.log();
        deleteSegments(partition, log.logStartOffset(), nowMs);
        RemoteLog remote = partition.remote();
        PartitionKey key = partition.key();
        if (remote == null || store.isEmpty() || confirming.contains(key)) {
            return;
        }
        long holeEnd = holes.search(partition, remote);
        LocalCopy rule = rule(partition, remote, holeEnd, nowMs);
        long from = log.logStartOffset();
        if (rule.unwantedEnd() > from) {
            confirming.add(key);
            store.get()
                    .confirm(key, from, rule.unwantedEnd(), rule.needsFullCheck())
                    .onComplete(confirmed -> shard.runOnContext(onShard -> {
                        confirming.remove(key);
                        // The store reports its failures, and the next round tries again.
                        if (confirmed.succeeded() && confirmed.result() > from && !isStopped) {
                            onConfirmed(partition, remote.generation(), holeEnd, rule.deletableEnd(confirmed.result()));
                        }
                    }));
        }
    }

    private LocalCopy rule(HostedPartition partition, RemoteLog remote, long holeEnd, long nowMs) {
        PartitionLog log = partition.log();
        if (Recall.isOn(partition.topic().configs())) {
            // Even a low disk deletes nothing, because this replica may have said that it has all records.
            return new LocalCopy(
                    remote,
                    partition.leader().highWatermark(),
                    0,
                    holeEnd,
                    partition.leader().isLeading(),
                    0,
                    false);
        }
        long neededFrom = partition.leader().isLeading()
                ? store.orElseThrow().neededFrom(partition.key(), remote)
                : Long.MAX_VALUE;
        long releasedEnd = DeletionRule.releasedEnd(remote, neededFrom, log.isDiskLow(nowMs));
        long highWatermark = partition.leader().highWatermark();
        return new LocalCopy(
                remote,
                highWatermark,
                TieredSegments.expiredEnd(log, releasedEnd, highWatermark, nowMs),
                holeEnd,
                partition.leader().isLeading(),
                partition.leaderStartOffset(),
                log.isDiskLow(nowMs));
    }

    @SuppressWarnings("ReferenceEquality") // a partition that was opened again may have another log
    private void onConfirmed(HostedPartition partition, long generation, long holeEnd, long goodEnd) {
        RemoteLog remote = partition.remote();
        PartitionLog log = partition.log();
        if (partitions.hosted(partition.key()) != partition
                || remote == null
                || remote.generation() != generation
                || !log.isOnline()) {
            return;
        }
        long nowMs = SteadyClock.nowMs();
        try {
            LocalCopy rule = rule(partition, remote, holeEnd, nowMs);
            log.advanceLogStart(rule.skippableEnd(goodEnd));
            deleteSegments(partition, Math.max(log.logStartOffset(), rule.deletableEnd(goodEnd)), nowMs);
        } catch (StorageException offline) {
            LOG.error("{}: retention failed", log.topicPartition(), offline);
        }
    }

    private void deleteSegments(HostedPartition partition, long end, long nowMs) {
        PartitionLog log = partition.log();
        int deleted = TieredSegments.deleteUploaded(log, end, partition.leader().highWatermark(), nowMs);
        if (deleted > 0) {
            partitions.onLogChanged(partition, nowMs);
            LOG.info(
                    "{}: retention deleted {} segments, the local log starts at {}",
                    partition.key().topicPartition(),
                    deleted,
                    log.logStartOffset());
        }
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
            RemoteLog remote = partition.remote();
            if (remote != null
                    && log.logStartOffset() > remote.endOffset()
                    && LogHoles.hasFullerPeer(partition, remote)) {
                LogHoles.reportLoss(partition, log.logStartOffset());
            }
            // For uploads, the log starts after a hole that they have reached.
            long holeEnd = remote == null ? MissingSegments.NONE : MissingSegments.holeEnd(log, request.fromOffset());
            return new DescribeSegments.Reply(
                    Errors.NONE,
                    Math.max(log.logStartOffset(), holeEnd),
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
        if (partition == null) {
            return ReadForUpload.Reply.refused(Errors.NOT_LEADER_OR_FOLLOWER);
        }
        Errors error = request.leaderEpoch() == ReadForUpload.ANY_REPLICA
                ? Errors.NONE
                : Lookups.check(partition, request.leaderEpoch());
        if (error != Errors.NONE) {
            return ReadForUpload.Reply.refused(error);
        }
        PartitionLog log = partition.log();
        LogRead.Records records = LogRead.Records.empty(request.fromOffset());
        try {
            long end = Math.min(
                    request.toExclusive(),
                    log.lastStableOffset(partition.leader().highWatermark()));
            end = Math.min(end, MissingSegments.nextHole(log, request.fromOffset()));
            for (int maxBytes = request.maxBytes(); ; maxBytes /= 4) {
                if (!(log.read(request.fromOffset(), maxBytes, end, true) instanceof LogRead.Records found)) {
                    return ReadForUpload.Reply.refused(
                            log.isOnline() ? Errors.OFFSET_OUT_OF_RANGE : Errors.KAFKA_STORAGE_ERROR);
                }
                records = found;
                List<AbortedTransaction> aborted = log.abortedTransactions(request.fromOffset(), records.endOffset());
                if (aborted.size() <= MAX_ABORTED || maxBytes <= MIN_OBJECT_BYTES) {
                    return new ReadForUpload.Reply(Errors.NONE, records, aborted, epochs(log, records));
                }
                records.release();
            }
        } catch (StorageException offline) {
            records.release();
            return ReadForUpload.Reply.refused(Errors.KAFKA_STORAGE_ERROR);
        }
    }

    private static NavigableMap<Long, Integer> epochs(PartitionLog log, LogRead.Records records) {
        NavigableMap<Long, Integer> epochs = new TreeMap<>();
        long offset = Math.max(records.baseOffset(), log.logStartOffset());
        while (offset < records.endOffset()) {
            int epoch = log.epochAt(offset);
            long end = epoch < 0 ? offset : log.epochEnd(epoch).endOffset();
            if (end <= offset) {
                break; // the history does not reach back to this offset
            }
            epochs.put(offset, epoch);
            offset = end;
        }
        return epochs;
    }
}
