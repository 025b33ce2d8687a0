// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.cluster.bus.CompareLogs;
import io.tailrace.cluster.bus.Read;
import io.tailrace.log.LogRead;
import io.tailrace.log.MissingSegments;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Answers a newly elected leader that asks whether this node's replicas have more records than its own.
 * {@link LogComparisons} is the leader's side.
 */
final class ComparedLogs {

    /** The result for a log that cannot be loaded. It wins over an empty log, and loses against any other. */
    private static final CompareLogs.Result UNREADABLE =
            new CompareLogs.Result(Errors.NONE, true, Integer.MIN_VALUE, -1);

    private ComparedLogs() {}

    /** Passes the request of another node to this node's shards. */
    static Future<CompareLogs.Reply> askShards(Bus bus, CompareLogs request) {
        CompareLogs.Result[] results = new CompareLogs.Result[request.parts().size()];
        ShardSplit<CompareLogs.Part, Integer> split = new ShardSplit<>(bus);
        for (int i = 0; i < results.length; i++) {
            split.add(request.parts().get(i).partition(), request.parts().get(i), i);
        }
        return split.ask(
                        CompareLogs::new,
                        CompareLogs.Reply::results,
                        (index, result) -> results[index] = result,
                        (index, error) -> results[index] = CompareLogs.Result.refused(error))
                .map(filled -> new CompareLogs.Reply(List.of(results)));
    }

    static CompareLogs.Reply compare(CompareLogs request, HostedPartitions partitions) {
        List<CompareLogs.Result> results = new ArrayList<>();
        for (CompareLogs.Part part : request.parts()) {
            partitions.shardLog().makeRoom(results.size());
            HostedPartition partition = partitions.hosted(part.partition());
            if (partitions.brokerEpoch() < 0 || partitions.leaderEpoch(part.partition()) != part.leaderEpoch()) {
                results.add(CompareLogs.Result.refused(Errors.UNKNOWN_LEADER_EPOCH));
            } else if (partition == null) {
                results.add(CompareLogs.Result.NOT_LONGER);
            } else {
                CompareLogs.Result result = compare(partition, part);
                boolean isHeld = partitions.isHeld(partition);
                results.add(isHeld && isLastCopy(partition, part) ? UNREADABLE : result);
            }
        }
        return new CompareLogs.Reply(results);
    }

    /**
     * Returns true if the leader has no records, and this log is too damaged to load. The partition had better wait for
     * the operator than start empty and delete this log. That is offered once, so that an unclean election can end it.
     */
    private static boolean isLastCopy(HostedPartition partition, CompareLogs.Part leader) {
        return leader.endOffset() == 0
                && partition.log().isCorrupt()
                && !partition.hold().wasElected();
    }

    /**
     * Checks whether this log has all records of the new leader's log, and more. It suffices to compare the epoch at
     * the leader's last offset: only one leader writes in each epoch, so two logs with the same epoch at an offset are
     * equal up to there. A log that starts later continues the leader's if its first records were deleted. If they were
     * lost, it wins only over an empty log, because the leader would have to drop its records to follow.
     */
    static CompareLogs.Result compare(HostedPartition partition, CompareLogs.Part leader) {
        PartitionLog log = partition.log();
        try {
            log.ensureLoadedOnce();
            long end = log.durableEndOffset();
            boolean hasRecords = leader.lastOffset() < leader.endOffset();
            boolean continues = partition.coverage().lacksRecords() && hasRecords
                    ? hasRecord(partition, leader.lastOffset(), leader.lastEpoch())
                    : leader.endOffset() <= log.logStartOffset()
                            || (leader.lastEpoch() >= 0 && log.epochAt(leader.lastOffset()) == leader.lastEpoch());
            return new CompareLogs.Result(
                    Errors.NONE, continues && end > leader.endOffset(), log.epochAt(end - 1), end);
        } catch (StorageException offline) {
            return CompareLogs.Result.NOT_LONGER;
        }
    }

    /**
     * Returns true if this leader cannot tell whether a follower has diverged, so that it must be copied again.
     *
     * <p>Releases before 0.7.0 compacted the first batches of an epoch away. A replica that has copied such a gap begins
     * the epoch only after it, so the follower's records in the gap may be uncommitted ones of the epoch before. A
     * follower that ends inside the gap notices it by itself; one that ends exactly at the epoch's start does not.
     */
    static boolean endsInUnknownEpoch(HostedPartition partition, Read.Part part, Read request) {
        PartitionLog log = partition.log();
        long last = part.fetchOffset() - 1;
        return request.follower() != null
                && partition.isCompacted()
                && last >= log.logStartOffset()
                && part.fetchOffset() < log.logEndOffset()
                && !partition.coverage().hasAllDeletionsFrom(last)
                && !partition.isCorrupt()
                && !partition.leader().isInSync(request.follower().nodeId())
                && log.epochEnd(part.lastFetchedEpoch()).endOffset() == part.fetchOffset()
                && isCompactedAway(log, last);
    }

    private static boolean isCompactedAway(PartitionLog log, long offset) {
        if (!(log.read(offset, 1, Long.MAX_VALUE, true) instanceof LogRead.Records next)) {
            return false;
        }
        next.release();
        return next.baseOffset() > offset
                && log.isInOrderAt(offset)
                && MissingSegments.holeEnd(log, offset) == MissingSegments.NONE;
    }

    /** Returns true if the intact part of the log has a record at this offset, written in this leader epoch. */
    static boolean hasRecord(HostedPartition partition, long offset, int epoch) {
        return offset >= partition.coverage().intactFrom()
                && epoch >= 0
                && partition.log().epochAt(offset) == epoch;
    }
}
