// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.replication.Coverage;
import io.tailrace.cluster.replication.ReplicaWindows;
import io.tailrace.log.LogRead;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.time.SteadyClock;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Reads the partitions of one fetch. It first checks each partition, then reads the records. */
final class PartitionReader {

    /**
     * Each partition with records in a response to a follower uses up at least this much of the response's size limit.
     * Otherwise a response of tiny batches could make the follower load tens of thousands of logs at once.
     */
    private static final int MIN_FOLLOWER_PARTITION_BYTES = 1_024;

    private static final ReadVerdict OFFLINE = new ReadVerdict.Refused(Errors.KAFKA_STORAGE_ERROR);

    /** Clients retry KAFKA_STORAGE_ERROR in silence. They pass this error to the application, with the offset. */
    private static final ReadVerdict LOST = new ReadVerdict.Refused(Errors.CORRUPT_MESSAGE);

    private static final ReadVerdict UNPROVEN = new ReadVerdict.Refused(Errors.NOT_LEADER_OR_FOLLOWER);

    private final ToIntFunction<PartitionKey> appliedEpochs;
    private final boolean followersServe;
    private final ShardLog shardLog;
    private final ReplicaWindows windows;
    private final SmallReads smallReads = new SmallReads();

    /**
     * @param appliedEpochs returns the leader epoch of a partition that has no log
     * @param followersServe true if consumers read from followers, so that the leader must track the high watermark
     *     that it has sent to each follower
     */
    PartitionReader(
            ShardLog shardLog,
            ToIntFunction<PartitionKey> appliedEpochs,
            boolean followersServe,
            ReplicaWindows windows) {
        this.windows = windows;
        this.shardLog = shardLog;
        this.appliedEpochs = appliedEpochs;
        this.followersServe = followersServe;
    }

    ReadVerdict validate(HostedPartition partition, Read.Part part, Read request, Authority authority) {
        try {
            ReadVerdict verdict = validateOnline(partition, part, request);
            if (request.follower() == null
                    && needsProof(partition, part, verdict)
                    && partition.prove(authority) == null) {
                return UNPROVEN;
            }
            boolean waits = verdict instanceof ReadVerdict.Refused refused
                    && refused.error() == Errors.OFFSET_OUT_OF_RANGE
                    && request.follower() != null
                    && partition.coverage().delaysRestartOf(request.follower().nodeId());
            return waits ? OFFLINE : redirect(partition, part, request, authority, verdict);
        } catch (StorageException offline) {
            return OFFLINE;
        }
    }

    /**
     * Returns true if a leader rejects a position that its successor may serve. The consumer would reset its position, and
     * perhaps commit that.
     */
    private static boolean needsProof(HostedPartition partition, Read.Part part, ReadVerdict verdict) {
        return !(verdict instanceof ReadVerdict.Served)
                && partition.leader().check(part.leaderEpoch()) == Errors.NONE
                && part.fetchOffset() >= partition.startOffset();
    }

    /**
     * Sends a consumer to its preferred replica if that can serve it. A follower sends it back instead of rejecting its
     * position, because only the leader can tell that an offset is gone.
     */
    private ReadVerdict redirect(
            HostedPartition partition, Read.Part part, Read request, Authority authority, ReadVerdict verdict) {
        if (verdict instanceof ReadVerdict.Served) {
            int replica = part.preferredReplica();
            if (replica < 0 || authority.isDeparting(partition.key(), replica)) {
                return verdict;
            }
            boolean hasLease = Authority.allowsRedirect(partition.prove(authority));
            return partition.coverage().mayRedirect(replica, part.fetchOffset(), hasLease)
                    ? new ReadVerdict.Redirected(replica)
                    : verdict;
        }
        boolean rejectsPosition =
                !(verdict instanceof ReadVerdict.Refused refused) || refused.error() == Errors.OFFSET_OUT_OF_RANGE;
        return rejectsPosition
                        && request.isKafkaConsumer()
                        && partition.follower().isFollowing()
                ? new ReadVerdict.Redirected(partition.follower().leaderId())
                : verdict;
    }

    private ReadVerdict validateOnline(HostedPartition partition, Read.Part part, Read request) {
        boolean follows = request.fromAnyReplica()
                && !partition.leader().isLeading()
                && partition.follower().isFollowing();
        Errors error = follows
                ? partition.follower().check(part.leaderEpoch())
                : partition.leader().check(part.leaderEpoch());
        if (error != Errors.NONE) {
            return new ReadVerdict.Refused(error);
        }
        PartitionLog log = partition.log();
        if (!log.isOnline() || partition.coverage().isLeftToOthers(part.fetchOffset(), request.follower() != null)) {
            return OFFLINE;
        }
        RemoteLog remote = request.follower() == null ? partition.remote() : null;
        if (remote != null && part.fetchOffset() < partition.startOffset()) {
            return new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE);
        }
        // Skip the divergence check for offsets up to the start of the local log. The records before it are in the
        // remote store, where they are committed and never change.
        if (remote != null && part.fetchOffset() <= log.logStartOffset()) {
            if (part.fetchOffset() == log.logStartOffset()) {
                return ReadVerdict.Served.FROM_THE_LOG;
            }
            if (part.fetchOffset() < remote.endOffset()) {
                return ReadVerdict.Served.FROM_THE_STORE;
            }
            return LogHoles.isLastCopy(partition, log.logStartOffset())
                    ? LOST
                    // Another replica has the offset, or this follower's metadata does not show its upload yet.
                    : new ReadVerdict.Refused(Errors.OFFSET_NOT_AVAILABLE);
        }
        if (part.lastFetchedEpoch() >= 0) {
            EpochEnd end = MirroredLogs.endForFetch(partition, part);
            boolean isGone = part.lastFetchedEpoch() < log.latestEpoch() && end.endOffset() <= log.logStartOffset();
            if (!end.isDefined() || isGone) {
                // This log no longer has the reader's last epoch, or never had it, so it cannot check for divergence.
                return new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE);
            }
            if (end.epoch() < part.lastFetchedEpoch() || end.endOffset() < part.fetchOffset()) {
                return new ReadVerdict.Diverged(new Read.Divergence(end.epoch(), end.endOffset()));
            }
        }
        if (part.fetchOffset() < log.logStartOffset() || ComparedLogs.endsInUnknownEpoch(partition, part, request)) {
            return new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE);
        }
        if (partition.isMirrored() && request.follower() == null && part.fetchOffset() > log.logEndOffset()) {
            // The mirror may not have copied this offset yet.
            return new ReadVerdict.Refused(Errors.OFFSET_NOT_AVAILABLE);
        }
        // A follower accepts an offset beyond its log end, because the leader may have redirected the consumer here
        // before the records were replicated.
        return part.fetchOffset() <= log.logEndOffset() || follows
                ? ReadVerdict.Served.FROM_THE_LOG
                : new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE);
    }

    /**
     * Validates a fetch from a partition that has no log here.
     *
     * @param absence the error for the client, or NONE if this node leads the partition and it is simply empty
     */
    ReadVerdict validateAbsent(Read.Part part, Authority authority, Errors absence) {
        if (absence != Errors.NONE) {
            return new ReadVerdict.Refused(absence);
        }
        if (part.fetchOffset() < 0) {
            return new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE);
        }
        if (part.fetchOffset() == 0) {
            return ReadVerdict.Served.WITHOUT_A_LOG;
        }
        return isProvenEmpty(part, authority) ? new ReadVerdict.Refused(Errors.OFFSET_OUT_OF_RANGE) : UNPROVEN;
    }

    private boolean isProvenEmpty(Read.Part part, Authority authority) {
        return authority.prove(part.partition(), appliedEpochs.applyAsInt(part.partition()), false) != null;
    }

    /** Estimates the bytes that the reader can get from the partition, up to its limit. */
    long availableBytes(HostedPartition partition, Read.Part part, Isolation isolation) {
        try {
            long end = visibleEnd(partition, isolation);
            if (part.fetchOffset() >= end || part.isThrottled()) {
                return 0;
            }
            PartitionLog log = partition.log();
            if (part.fetchOffset() < log.logStartOffset()) {
                return Math.max(1, part.maxBytes());
            }
            long records = Math.max(1, log.logEndOffset() - log.logStartOffset());
            double share = (double) (end - part.fetchOffset()) / records;
            return Math.max(1, Math.min(part.maxBytes(), (long) (share * log.sizeBytes())));
        } catch (StorageException offline) {
            // A large value ends the fetch's wait for minBytes, so that the reader gets the error at once.
            return Integer.MAX_VALUE;
        }
    }

    /** Checks the partitions of a read again after it has waited. Adds those to {@code hosted} that have got a log meanwhile. */
    ReadVerdict[] validate(
            Read request, Authority authority, @Nullable HostedPartition[] hosted, HostedPartitions partitions) {
        ReadVerdict[] verdicts = new ReadVerdict[hosted.length];
        for (int i = 0; i < hosted.length; i++) {
            Read.Part part = request.parts().get(i);
            HostedPartition partition = hosted[i] != null ? hosted[i] : partitions.hosted(part.partition());
            hosted[i] = partition;
            verdicts[i] = partition == null
                    ? validateAbsent(part, authority, partitions.absence(part.partition(), part.leaderEpoch()))
                    : validate(partition, part, request, authority);
        }
        return verdicts;
    }

    /** Unloads idle logs if too many are in memory. */
    void makeRoom(int place) {
        shardLog.makeRoom(place);
    }

    /**
     * Reads the records of all partitions of a fetch, and builds the reply.
     *
     * @param hosted the partition of each entry of the request; null for one that has no log here
     * @param postponed the indexes of the entries that get no records in this response, because theirs were not loaded
     *     from disk
     */
    Read.Reply read(
            Read request,
            Authority authority,
            @Nullable HostedPartition[] hosted,
            ReadVerdict[] verdicts,
            BitSet postponed,
            RemoteReads.Downloads downloads) {
        Read.Result[] results = new Read.Result[hosted.length];
        for (int i = 0; i < hosted.length; i++) {
            shardLog.makeRoom(i);
            HostedPartition partition = hosted[i];
            boolean isRemote = verdicts[i] == ReadVerdict.Served.FROM_THE_STORE;
            RemoteBatches remote = isRemote ? downloads.batches(i) : null;
            ReadVerdict verdict =
                    isRemote && downloads.hasFailed(i) ? (downloads.isLost(i) ? LOST : OFFLINE) : verdicts[i];
            boolean isPostponed = postponed.get(i) || (isRemote && remote == null);
            results[i] = partition == null
                    ? withoutLog(request, authority, request.parts().get(i), verdict)
                    : read(partition, request.parts().get(i), request, authority, verdict, isPostponed, remote);
        }
        return new Read.Reply(Arrays.asList(results), request.isInSession() ? request.parts() : List.of());
    }

    private Read.Result withoutLog(Read request, Authority authority, Read.Part part, ReadVerdict verdict) {
        if (verdict instanceof ReadVerdict.Refused refused) {
            return Read.Result.refused(refused.error());
        }
        return request.isolation() == Isolation.LOG_END || isProvenEmpty(part, authority)
                ? Read.Result.nothing(0, 0, 0, request.isolation() == Isolation.READ_COMMITTED)
                : withoutProof(request);
    }

    /** A Kafka consumer looks for another leader. The node's own readers follow the metadata, and only have to retry. */
    private static Read.Result withoutProof(Read request) {
        return Read.Result.refused(
                request.isKafkaConsumer() ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.OFFSET_NOT_AVAILABLE);
    }

    /** librdkafka leaves a follower only for the node that a response prefers, and Java's consumer only after an error. */
    private static Read.Result backToLeader(HostedPartition partition) {
        return Read.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER)
                .redirectedTo(partition.follower().leaderId());
    }

    /**
     * Makes sure that a successful result does not say that nothing newer exists, unless this replica knows that. The read
     * has already waited, so a client that retries does not spin.
     */
    private Read.Result vouched(
            HostedPartition partition, Read.Part part, Read request, Authority authority, Read.Result result) {
        Coverage coverage = partition.coverage();
        if (request.isolation() == Isolation.LOG_END) {
            if (request.follower() == null
                    || !partition.isCompacted()
                    || result.records().isEmpty()) {
                return result;
            }
            if (coverage.lacksRecords()) {
                return result.withEnds(-1, -1);
            }
            return coverage.hasAllDeletionsFrom(part.fetchOffset()) ? result.withAllDeletions() : result;
        }
        boolean isLeading = partition.leader().isLeading();
        boolean isProven = partition.prove(authority) != null;
        // The node's own readers ask the leader about the end anyway.
        if (result.error() != Errors.NONE || coverage.knowsEnd(isProven) || !(isLeading || request.isKafkaConsumer())) {
            return result;
        }
        boolean hasAll = coverage.hasAllAcknowledged(isProven);
        boolean awaitsTransaction = hasAll && !isLeading && result.lastStableOffset() < result.highWatermark();
        boolean isCommitted = request.isolation() == Isolation.READ_COMMITTED;
        long visibleEnd = isCommitted ? result.lastStableOffset() : result.highWatermark();
        if (result.records().isEmpty() && part.fetchOffset() >= visibleEnd && !(isCommitted && awaitsTransaction)) {
            if (hasAll) {
                return Read.Result.refused(Errors.OFFSET_NOT_AVAILABLE);
            }
            return isLeading ? withoutProof(request) : backToLeader(partition);
        }
        if (!request.isKafkaConsumer()) {
            // Without records, these readers skip to the end that they get, because compaction has left a gap.
            return result.withUnknownEnd(!result.records().isEmpty());
        }
        long end = hasAll ? partition.log().logEndOffset() : -1;
        return result.withEnds(end, awaitsTransaction ? result.lastStableOffset() : end);
    }

    private Read.Result read(
            HostedPartition partition,
            Read.Part part,
            Read request,
            Authority authority,
            ReadVerdict verdict,
            boolean isPostponed,
            @Nullable RemoteBatches remote) {
        if (followersServe && request.follower() != null) {
            partition.highWatermarkSent(request.follower().nodeId());
        }
        try {
            return switch (verdict) {
                case ReadVerdict.Refused refused -> refused(partition, part, request, refused.error());
                case ReadVerdict.Diverged diverged -> diverged(partition.atEnd(request), diverged.from());
                case ReadVerdict.Redirected to ->
                    partition.leader().isLeading()
                            ? partition.atEnd(request).redirectedTo(to.nodeId())
                            : backToLeader(partition);
                case ReadVerdict.Served served -> {
                    Read.Result found =
                            isPostponed ? partition.atEnd(request) : records(partition, part, request, remote);
                    Read.Result result = vouched(partition, part, request, authority, found);
                    yield request.isChecked()
                                    && request.follower() == null
                                    && partition.coverage().hasAllDeletionsForOwnReader(part.fetchOffset())
                            ? result.withAllDeletions()
                            : result;
                }
            };
        } catch (StorageException offline) {
            return Read.Result.refused(Errors.KAFKA_STORAGE_ERROR);
        }
    }

    private static Read.Result refused(HostedPartition partition, Read.Part part, Read request, Errors error) {
        boolean isRecopy =
                error == Errors.OFFSET_OUT_OF_RANGE && ComparedLogs.endsInUnknownEpoch(partition, part, request);
        return new Read.Result(
                error,
                LogRead.Records.empty(part.fetchOffset()),
                isRecopy ? -1 : partition.leader().highWatermark(), // see FetchAnswer.isRecopy
                -1,
                partition.coverage().startOffset(request.follower() != null),
                null,
                null);
    }

    private static Read.Result diverged(Read.Result end, Read.Divergence from) {
        return new Read.Result(
                Errors.NONE,
                end.records(),
                end.highWatermark(),
                end.lastStableOffset(),
                end.logStartOffset(),
                null,
                from);
    }

    /**
     * Reads the records of one partition, within the fetch's byte limit.
     *
     * @param remote the batches that were downloaded from the remote store; null to read the local log
     */
    private Read.Result records(
            HostedPartition partition, Read.Part part, Read request, @Nullable RemoteBatches remote) {
        Isolation isolation = request.isolation();
        ByteBudget budget = request.budget();
        long end = visibleEnd(partition, isolation);
        if (part.fetchOffset() >= end || part.isThrottled()) {
            return partition.atEnd(request);
        }
        int limit = (int) Math.min(budget.remaining(), part.maxBytes());
        boolean first = budget.claimFirst();
        if (limit == 0 && !first) {
            return partition.atEnd(request);
        }
        LogRead borrowed =
                mayBorrow(partition, request) ? partition.produced().read(part.fetchOffset(), limit, end, first) : null;
        LogRead found =
                borrowed != null ? borrowed : read(partition.log(), remote, part.fetchOffset(), limit, end, first);
        int granted = found instanceof LogRead.Records sized ? Math.min(sized.sizeBytes(), limit) : 0;
        if (found instanceof LogRead.Records tooMany && !budget.tryTake(granted)) {
            // Another shard has filled the response meanwhile, so the next read has a lower limit.
            tooMany.release();
            if (first) {
                budget.releaseFirst();
            }
            return records(partition, part, request, remote);
        }
        // A disk failure must not be reported as OFFSET_OUT_OF_RANGE, because the consumer would reset its position
        // and might skip records.
        Errors error = found instanceof LogRead.OutOfRange ? Errors.OFFSET_OUT_OF_RANGE : Errors.KAFKA_STORAGE_ERROR;
        if (remote == null
                && found instanceof LogRead.Records next
                && (next.isEmpty() ? first : next.baseOffset() > part.fetchOffset())
                && isInHole(partition, part, request, next)) {
            next.release();
            budget.giveBack(granted);
            if (first) {
                budget.releaseFirst();
            }
            return Read.Result.refused(LogHoles.error(partition, part.fetchOffset(), request.follower() != null));
        }
        // Unless the read is the first, it may be empty merely because the response is full.
        if (found instanceof LogRead.Records stored && (first || !stored.isEmpty())) {
            boolean mayCopy = !request.isChecked() && borrowed == null && !stored.isEmpty();
            LogRead.Records unchecked = mayCopy ? smallReads.copyIfSmall(stored) : stored;
            found = CheckedReads.check(partition, request, part.fetchOffset(), unchecked, remote == null);
            error = CheckedReads.error(partition, request);
        }
        if (!(found instanceof LogRead.Records records)) {
            budget.giveBack(granted);
            if (first) {
                budget.releaseFirst();
            }
            return Read.Result.refused(error);
        }
        boolean isCopy = isolation == Isolation.LOG_END && !records.isEmpty();
        budget.giveBack((long) granted
                - (isCopy ? Math.max(records.sizeBytes(), MIN_FOLLOWER_PARTITION_BYTES) : records.sizeBytes()));
        if (records.isEmpty()) {
            if (first) {
                budget.releaseFirst();
            }
            return partition.atEnd(request);
        }
        if (request.follower() != null) {
            windows.sent(partition.leader(), request.follower().nodeId(), records.sizeBytes(), SteadyClock.nowMs());
        }
        if (isolation != Isolation.LOG_END) { // only followers read to the log end; they are not counted as clients
            partition.countFetched(records.endOffset() - part.fetchOffset(), records.sizeBytes());
        }
        return result(partition, part, request, remote, records, borrowed != null);
    }

    /** Adds the partition's positions and aborted transactions to the records. Releases them if that fails. */
    private Read.Result result(
            HostedPartition partition,
            Read.Part part,
            Read request,
            @Nullable RemoteBatches remote,
            LogRead.Records records,
            boolean isBorrowed) {
        Isolation isolation = request.isolation();
        long highWatermark = partition.leader().highWatermark();
        long lastStableOffset;
        List<Read.AbortedTransaction> aborted;
        long ageMs;
        try {
            ageMs = request.follower() != null && !isBorrowed && remote == null
                    ? partition.log().ageMs(records.endOffset() - 1, SteadyClock.nowMs())
                    : 0;
            lastStableOffset = partition.log().lastStableOffset(highWatermark);
            // The backup must know which attached transactions are committed, because their markers may be missing.
            boolean isAttached = remote != null && isolation == Isolation.LOG_END && isAttached(partition, part);
            aborted = isolation == Isolation.READ_COMMITTED || isAttached
                    ? aborted(partition.log(), remote, part.fetchOffset(), records.endOffset())
                    : null;
        } catch (StorageException unreadable) {
            records.release();
            throw unreadable;
        }
        return new Read.Result(
                Errors.NONE,
                records.withAge(ageMs),
                highWatermark,
                lastStableOffset,
                partition.startOffset(request),
                aborted,
                null);
    }

    private static boolean isAttached(HostedPartition partition, Read.Part part) {
        RemoteLog log = partition.remote();
        return log != null && log.origins().stream().anyMatch(origin -> part.fetchOffset() < origin.endOffset());
    }

    /** Producers wait for an in-sync follower anyway. Any other could delay them while its response waits for the disk. */
    private static boolean mayBorrow(HostedPartition partition, Read request) {
        return request.follower() != null
                && partition.leader().isInSync(request.follower().nodeId());
    }

    private static LogRead read(
            PartitionLog log, @Nullable RemoteBatches remote, long offset, int maxBytes, long end, boolean first) {
        return remote == null ? log.read(offset, maxBytes, end, first) : remote.read(offset, maxBytes, end, first);
    }

    /** Releases the records if it throws. */
    private static boolean isInHole(HostedPartition partition, Read.Part part, Read request, LogRead.Records records) {
        try {
            return LogHoles.blocks(partition, part.fetchOffset(), request.follower() != null);
        } catch (StorageException unreadable) {
            records.release();
            throw unreadable;
        }
    }

    private static List<Read.AbortedTransaction> aborted(
            PartitionLog log, @Nullable RemoteBatches remote, long fromOffset, long toExclusive) {
        List<AbortedTransaction> found = remote == null
                ? log.abortedTransactions(fromOffset, toExclusive)
                : remote.abortedTransactions(fromOffset, toExclusive);
        return found.stream()
                .map(aborted -> new Read.AbortedTransaction(aborted.producerId(), aborted.firstOffset()))
                .toList();
    }

    private static long visibleEnd(HostedPartition partition, Isolation isolation) {
        return switch (isolation) {
            case LOG_END -> partition.log().logEndOffset();
            case READ_UNCOMMITTED -> partition.leader().highWatermark();
            case READ_COMMITTED ->
                partition.log().lastStableOffset(partition.leader().highWatermark());
        };
    }
}
