// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.bus.BeginVerification;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.DescribeProducers;
import io.tailrace.cluster.bus.FindEpochEnds;
import io.tailrace.cluster.bus.FindWrittenEnd;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.TimestampedOffset;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.scrub.WrittenEnd;
import io.tailrace.protocol.time.SteadyClock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Serves the requests that a shard can answer without waiting. */
final class Lookups {

    private static final ListOffsets.Result UNKNOWN_TIMESTAMP = ListOffsets.Result.refused(Errors.UNSUPPORTED_VERSION);

    private final HostedPartitions partitions;
    private final LogDirectories directories;

    Lookups(HostedPartitions partitions, LogDirectories directories) {
        this.partitions = partitions;
        this.directories = directories;
    }

    Optional<Proof> confirm(LeaderClaim claim, Authority authority) {
        return partitions.leaderEpoch(claim.partition()) == claim.leaderEpoch()
                ? Optional.ofNullable(partitions.prove(claim.partition(), authority))
                : Optional.empty();
    }

    ListOffsets.Reply listOffsets(ListOffsets request, Authority authority, long nowMs) {
        List<ListOffsets.Result> results = new ArrayList<>(request.parts().size());
        for (ListOffsets.Part part : request.parts()) {
            results.add(offset(part, request.isolation(), authority, results.size(), nowMs));
        }
        return new ListOffsets.Reply(results);
    }

    /**
     * Looks up the offset for one partition of a ListOffsets request.
     *
     * @param place the index of the partition in the request
     */
    ListOffsets.Result offset(ListOffsets.Part part, Isolation isolation, Authority authority, int place, long nowMs) {
        partitions.shardLog().makeRoom(place);
        HostedPartition partition = partitions.find(part.partition(), nowMs);
        // The start leads only to committed records, and the log end describes only this replica.
        if (isolation != Isolation.LOG_END && !isEarliest(part.timestamp())) {
            Errors refusal = partitions.admit(part.partition(), part.leaderEpoch(), authority);
            if (refusal != Errors.NONE) {
                return ListOffsets.Result.refused(refusal);
            }
        }
        if (partition == null) {
            return absent(part, partitions.absence(part.partition(), part.leaderEpoch()));
        }
        Errors error = check(partition, part.leaderEpoch());
        return error == Errors.NONE
                ? online(
                        () -> offset(partition, part.timestamp(), isolation),
                        ListOffsets.Result.refused(Errors.KAFKA_STORAGE_ERROR))
                : ListOffsets.Result.refused(error);
    }

    /**
     * Returns the ListOffsets result for a partition that has no log here.
     *
     * @param absence the error for the client, or NONE if this node leads the partition and it is simply empty
     */
    private ListOffsets.Result absent(ListOffsets.Part part, Errors absence) {
        long timestamp = part.timestamp();
        if (absence != Errors.NONE) {
            return ListOffsets.Result.refused(absence);
        }
        return isEarliest(timestamp) || timestamp == ListOffsetsRequest.LATEST_TIMESTAMP
                ? new ListOffsets.Result(Errors.NONE, -1, 0, partitions.leaderEpoch(part.partition()))
                : isKnown(timestamp) ? ListOffsets.Result.NOTHING : UNKNOWN_TIMESTAMP;
    }

    private static boolean isEarliest(long timestamp) {
        return timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP
                || timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP;
    }

    private static boolean isTiered(long timestamp) {
        return timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP
                || timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP;
    }

    /**
     * Returns true if the timestamp of a ListOffsets request is a real time, or one of the supported special values
     * that find no offset in an empty log: max timestamp, or a position in tiered storage.
     */
    private static boolean isKnown(long timestamp) {
        return isSearch(timestamp) || isTiered(timestamp);
    }

    static boolean isSearch(long timestamp) {
        return timestamp >= 0 || timestamp == ListOffsetsRequest.MAX_TIMESTAMP;
    }

    private ListOffsets.Result offset(HostedPartition partition, long timestamp, Isolation isolation) {
        PartitionLog log = partition.log();
        long highWatermark = partition.leader().highWatermark();
        long end =
                switch (isolation) {
                    case LOG_END -> log.logEndOffset();
                    case READ_UNCOMMITTED -> highWatermark;
                    case READ_COMMITTED -> log.lastStableOffset(highWatermark);
                };
        int epoch = partition.leader().leaderEpoch();
        if (isolation != Isolation.LOG_END
                && !isEarliest(timestamp)
                && !partition.leader().knowsHighWatermark()) {
            // A new leader's high watermark may still be too low (KIP-207).
            return ListOffsets.Result.refused(Errors.OFFSET_NOT_AVAILABLE);
        }
        if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
            return new ListOffsets.Result(Errors.NONE, -1, end, epoch);
        }
        if (isEarliest(timestamp)) {
            long localStart = timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP ? log.logStartOffset() : 0;
            return at(log, Math.max(partition.startOffset(), localStart));
        }
        if (isTiered(timestamp)) {
            return tieredOffset(partition, timestamp);
        }
        if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
            return found(log.maxTimestamp().filter(newest -> newest.offset() < end));
        }
        return timestamp < 0 ? UNKNOWN_TIMESTAMP : found(log.offsetForTimestamp(timestamp, end));
    }

    private static ListOffsets.Result tieredOffset(HostedPartition partition, long timestamp) {
        RemoteLog remote = partition.remote();
        if (timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
            return remote == null || remote.spans().isEmpty()
                    ? ListOffsets.Result.NOTHING
                    : new ListOffsets.Result(Errors.NONE, -1, remote.endOffset() - 1, remote.lastEpoch());
        }
        return RemoteImage.isTiered(partition.topic())
                ? at(partition.log(), Math.max(partition.startOffset(), remote == null ? 0 : remote.endOffset()))
                : ListOffsets.Result.NOTHING;
    }

    private static ListOffsets.Result at(PartitionLog log, long offset) {
        return new ListOffsets.Result(Errors.NONE, -1, offset, log.epochAt(offset));
    }

    private static ListOffsets.Result found(Optional<TimestampedOffset> record) {
        return record.map(Lookups::result).orElse(ListOffsets.Result.NOTHING);
    }

    static ListOffsets.Result result(TimestampedOffset record) {
        return new ListOffsets.Result(Errors.NONE, record.timestampMs(), record.offset(), record.leaderEpoch());
    }

    FindEpochEnds.Reply epochEnd(FindEpochEnds request, Authority authority, long nowMs) {
        List<FindEpochEnds.Result> results = new ArrayList<>(request.parts().size());
        for (FindEpochEnds.Part part : request.parts()) {
            partitions.shardLog().makeRoom(results.size());
            HostedPartition partition = partitions.find(part.partition(), nowMs);
            Errors error = partitions.admit(part.partition(), part.currentLeaderEpoch(), authority);
            if (partition == null) {
                results.add(absent(part, error));
                continue;
            }

            results.add(
                    error == Errors.NONE
                            ? online(
                                    () -> end(partition, part.epoch()),
                                    FindEpochEnds.Result.refused(Errors.KAFKA_STORAGE_ERROR))
                            : FindEpochEnds.Result.refused(error));
        }
        return new FindEpochEnds.Reply(results);
    }

    /**
     * Returns the end offset of a leader epoch for a partition that has no log here. If this node leads it and nothing
     * was ever written to it, it counts as an empty log.
     */
    private FindEpochEnds.Result absent(FindEpochEnds.Part part, Errors absence) {
        boolean isKnown = part.epoch() >= 0 && part.epoch() <= partitions.leaderEpoch(part.partition());
        return absence == Errors.NONE && isKnown
                ? new FindEpochEnds.Result(Errors.NONE, part.epoch(), 0)
                : FindEpochEnds.Result.refused(absence);
    }

    private static FindEpochEnds.Result end(HostedPartition partition, int epoch) {
        io.tailrace.log.epoch.EpochEnd end = MirroredLogs.endForConsumer(partition, epoch);
        return new FindEpochEnds.Result(Errors.NONE, end.epoch(), end.endOffset());
    }

    /** Runs a look-up, and returns {@code offline} if the log fails to load. */
    private static <R> R online(Supplier<R> lookup, R offline) {
        try {
            return lookup.get();
        } catch (StorageException failed) {
            return offline;
        }
    }

    /**
     * Starts the verification of transactional batches (KIP-890). A partition that this node does not lead yet gets an
     * error. If it were skipped instead, the node might become the leader in time for the append, and accept an
     * unverified transaction.
     */
    BeginVerification.Reply beginVerification(BeginVerification request, long nowMs) {
        List<BeginVerification.Start> starts = new ArrayList<>(request.parts().size());
        for (BeginVerification.Part part : request.parts()) {
            HostedPartition partition = partitions.findOrCreate(part.partition(), nowMs);
            Errors refusal = partition == null ? partitions.failure(part.partition()) : check(partition, -1);
            starts.add(
                    partition != null && refusal == Errors.NONE
                            ? online(
                                    () -> begin(partition.log(), part, nowMs),
                                    BeginVerification.Start.refused(Errors.KAFKA_STORAGE_ERROR))
                            : BeginVerification.Start.refused(refusal));
        }
        return new BeginVerification.Reply(starts);
    }

    private static BeginVerification.Start begin(PartitionLog log, BeginVerification.Part part, long nowMs) {
        long guard = part.producerId() < 0
                ? TransactionTerms.NO_GUARD
                : log.producers()
                        .beginVerification(
                                part.producerId(),
                                part.producerEpoch(),
                                part.baseSequence(),
                                SteadyClock.toSystemMs(nowMs));
        return new BeginVerification.Start(Errors.NONE, guard);
    }

    DescribeProducers.Reply describeProducers(DescribeProducers request, Authority authority, long nowMs) {
        List<DescribeProducers.Result> results =
                new ArrayList<>(request.partitions().size());
        for (PartitionKey key : request.partitions()) {
            HostedPartition partition = partitions.find(key, nowMs);
            Errors error = partitions.admit(key, -1, authority);
            results.add(
                    partition == null || error != Errors.NONE
                            ? new DescribeProducers.Result(error, List.of())
                            : online(
                                    () -> new DescribeProducers.Result(
                                            Errors.NONE, ActiveProducers.of(partition.log())),
                                    new DescribeProducers.Result(Errors.KAFKA_STORAGE_ERROR, List.of())));
        }
        return new DescribeProducers.Reply(results);
    }

    DescribePartitions.Reply describePartitions() {
        List<DescribePartitions.Directory> found =
                directories.directories().stream().map(this::directory).toList();
        List<DescribePartitions.Partition> all = new ArrayList<>();
        for (PartitionLog log : partitions.shardLog().partitions()) {
            PartitionKey key = Housekeeping.key(log);
            HostedPartition hosted = partitions.hosted(key);
            all.add(new DescribePartitions.Partition(
                    key,
                    log.topicPartition().topic(),
                    log.logDirectory().toString(),
                    log.sizeBytes(),
                    hosted == null ? startOfClosed(log, key) : hosted.startOffset(),
                    hosted == null ? log.durableEndOffset() : hosted.leader().highWatermark(),
                    log.logEndOffset(),
                    partitions.traffic(key)));
        }
        List<DescribePartitions.Future> futures = partitions.shardLog().moves().underWay().stream()
                .map(move -> new DescribePartitions.Future(
                        Housekeeping.key(move.log()), move.directory().toString(), move.bytes(), move.offsetLag()))
                .toList();
        return new DescribePartitions.Reply(found, all, futures);
    }

    FindWrittenEnd.Reply writtenEnd(FindWrittenEnd request) {
        return new FindWrittenEnd.Reply(partitions
                .shardLog()
                .partition(request.partition().topicPartition())
                .map(PartitionLog::writtenEnd)
                .orElse(WrittenEnd.UNKNOWN));
    }

    private long startOfClosed(PartitionLog log, PartitionKey key) {
        RemoteLog remote = partitions.remoteLog(key);
        return remote == null ? log.logStartOffset() : remote.startOffset();
    }

    private DescribePartitions.Directory directory(Path path) {
        try {
            return new DescribePartitions.Directory(
                    path.toString(),
                    Errors.NONE,
                    path.toFile().getTotalSpace(),
                    directories.disk().usableBytes(path));
        } catch (StorageException offline) {
            return new DescribePartitions.Directory(path.toString(), Errors.KAFKA_STORAGE_ERROR, -1, -1);
        }
    }

    static Errors check(HostedPartition partition, int leaderEpoch) {
        Errors error = partition.leader().check(leaderEpoch);
        return error == Errors.NONE && !partition.log().isOnline() ? Errors.KAFKA_STORAGE_ERROR : error;
    }
}
