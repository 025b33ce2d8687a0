// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.replication.FetchNumber;
import io.tailrace.cluster.replication.FollowerSession;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.cluster.replication.ReplicaWindows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles the fetch requests of a shard.
 *
 * <p>A fetch is first checked without reading records. Usually the consumer is at the end of every partition, and the
 * fetch is parked at the cost of one list entry per partition. Reading starts when enough bytes are available or the
 * wait is over.
 *
 * <p>A follower in a fetch session sends only the partitions whose fetch position has changed. If it has the whole log
 * of a partition, the leader parks that position and leaves the partition out of the read. When the partition gets new
 * data, the parked position is treated as if the follower had sent it again.
 */
final class Reads {

    private final Replies replies;
    private final LeaderHost leaders;
    private final ParkedReads parked;
    private final PartitionReader reader;
    private final ReplicaWindows windows;
    private final boolean followersServe;

    /** @param followersServe true if consumers read from followers, which then need each new high watermark at once */
    Reads(
            Replies replies,
            LeaderHost leaders,
            ParkedReads parked,
            PartitionReader reader,
            ReplicaWindows windows,
            boolean followersServe) {
        this.windows = windows;
        this.replies = replies;
        this.leaders = leaders;
        this.parked = parked;
        this.reader = reader;
        this.followersServe = followersServe;
    }

    void onRead(Call<?> call, Read request, Authority authority, HostedPartitions partitions, long nowMs) {
        Read.Follower follower = request.follower();
        FetchNumber fetch = follower == null ? null : follower.fetch();
        if (follower == null || fetch == null) {
            onRead(call, request, authority, null, partitions, nowMs);
            return;
        }
        FollowerSession<ParkedReads.ParkedPosition> session = parked.session(follower, fetch);
        if (session == null) {
            request.gate().open();
            replies.reply(call, Read.Reply.unknownSession());
            return;
        }
        List<Read.Part> parts = new ArrayList<>(request.parts());
        session.takeAnswerable().forEach(position -> parts.add(position.part()));
        onRead(call, request.of(parts), authority, session, partitions, nowMs);
    }

    private void onRead(
            Call<?> call,
            Read request,
            Authority authority,
            @Nullable FollowerSession<ParkedReads.ParkedPosition> session,
            HostedPartitions partitions,
            long nowMs) {
        int count = request.parts().size();
        List<Read.Part> parts = session == null ? request.parts() : new ArrayList<>();
        @Nullable HostedPartition[] hosted = new HostedPartition[count];
        ReadVerdict[] verdicts = new ReadVerdict[count];
        int left = 0;
        boolean urgent = false;
        boolean hasUnsynced = false;
        long availableBytes = 0;
        for (int i = 0; i < count; i++) {
            partitions.shardLog().makeRoom(i);
            Read.Part part = request.parts().get(i);
            HostedPartition partition = find(partitions, request, part, nowMs);
            ReadVerdict verdict = partition == null
                    ? reader.validateAbsent(part, authority, partitions.absence(part.partition(), part.leaderEpoch()))
                    : reader.validate(partition, part, request, authority);
            if (!(verdict instanceof ReadVerdict.Served)) {
                urgent = true;
            } else if (partition != null) {
                if (request.follower() != null) {
                    onFollowerFetch(request.follower(), session, partition, part, nowMs);
                    if (session != null
                            && partition.leader().hasParked(request.follower().nodeId())) {
                        continue;
                    }
                    urgent |= needsResponseNow(request.follower(), partition, part);
                    hasUnsynced |= part.syncedOffset() < part.fetchOffset();
                }
                availableBytes += urgent ? 0 : reader.availableBytes(partition, part, request.isolation());
            }
            if (session != null) {
                parts.add(part);
            }
            hosted[left] = partition;
            verdicts[left++] = verdict;
        }
        Read read = session == null ? request : request.of(parts);
        @Nullable HostedPartition[] remaining = left == count ? hosted : Arrays.copyOf(hosted, left);
        if (request.follower() != null && !urgent && !hasUnsynced && availableBytes == 0) {
            windows.idle(request.follower().nodeId());
        }
        if (urgent) {
            request.gate().open();
        }
        if (request.gate().add(availableBytes) || nowMs >= request.deadlineMs()) {
            parked.answerNow(call, read, authority, remaining, verdicts);
        } else {
            ParkedRead waiting = new ParkedRead(parked, call, read, authority, remaining, partitions, session);
            parked.park(waiting, request.deadlineMs());
        }
    }

    /**
     * Returns the partition to read. A follower's fetch creates a missing log, because the leader must track the
     * follower's position. A consumer's fetch does not.
     */
    private static @Nullable HostedPartition find(
            HostedPartitions partitions, Read request, Read.Part part, long nowMs) {
        return request.follower() == null
                ? partitions.find(part.partition(), nowMs)
                : partitions.findOrCreate(part.partition(), nowMs);
    }

    /** Passes a follower's written and synced offsets to the leader's state machine. */
    private void onFollowerFetch(
            Read.Follower follower,
            @Nullable FollowerSession<ParkedReads.ParkedPosition> session,
            HostedPartition partition,
            Read.Part part,
            long nowMs) {
        if (partition.isCompacted()
                && partition
                        .coverage()
                        .onFollowerFetch(follower.nodeId(), part.fetchOffset(), part.logStartOffset(), nowMs)) {
            partition.log().abortCleaning();
        }
        LeaderEvent.SessionFetch inSession = session == null || part.isThrottled() || startsLater(partition, part)
                ? null
                : new LeaderEvent.SessionFetch(session, part.lastFetchedEpoch(), part.highWatermark());
        leaders.step(
                partition,
                new LeaderEvent.FollowerFetched<>(
                        follower.nodeId(),
                        follower.brokerEpoch(),
                        part.leaderEpoch(),
                        part.fetchOffset(),
                        partition.log().logEndOffset(),
                        part.logStartOffset(),
                        inSession,
                        part.syncedOffset()),
                nowMs);
    }

    /**
     * Returns true if the follower needs a response at once, even without records: it must learn a new high watermark
     * or a new log start offset.
     */
    private boolean needsResponseNow(Read.Follower follower, HostedPartition partition, Read.Part part) {
        // A follower of a tiered partition may keep uploaded records for long, so only deleted records are urgent.
        return (followersServe && partition.hasNewHighWatermarkFor(follower.nodeId()))
                || (startsLater(partition, part) && part.logStartOffset() < partition.startOffset());
    }

    /** Returns true if the follower must advance its log start. A DeleteRecords request may be waiting for that. */
    private static boolean startsLater(HostedPartition partition, Read.Part part) {
        return part.logStartOffset() < partition.log().orderedStartOffset();
    }
}
