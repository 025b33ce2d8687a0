// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.replication.FetchNumber;
import io.tailrace.cluster.replication.FetchPosition;
import io.tailrace.cluster.replication.FollowerSession;
import io.tailrace.cluster.replication.FollowerSessions;
import io.tailrace.cluster.replication.LeaderEffect;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Holds the long polls of a shard: fetches that wait for enough bytes or for their deadline. */
final class ParkedReads {

    private final Replies replies;
    private final DeadlineWheel deadlines;
    private final ReadPipeline pipeline;
    private final MetadataView metadata;
    private final boolean followersServe;

    /**
     * A follower's fetch position for one partition, which the leader has remembered since an earlier fetch of the
     * session. The partition now has new data, so it must be in the next response.
     */
    record ParkedPosition(HostedPartition partition, Read.Part part) {}

    /**
     * The waiting reads, keyed by the {@link ReadGate} of their fetch. When another shard has completed the same fetch,
     * a {@link ReleaseRead} finds the read by this key.
     */
    private final Map<ReadGate, ParkedRead> byGate = new HashMap<>();

    private final FollowerSessions<ParkedPosition> sessions = new FollowerSessions<>();
    private final Map<FollowerSession<ParkedPosition>, ParkedRead> bySession = new HashMap<>();

    /**
     * The waiting fetches of followers' sessions that have new data. They are answered only after the shard has handled
     * all queued requests, because those may add more records.
     */
    private final Set<ParkedRead> due = new LinkedHashSet<>();

    /** @param followersServe true if consumers read from followers, which then need each new high watermark at once */
    ParkedReads(
            Replies replies,
            DeadlineWheel deadlines,
            ReadPipeline pipeline,
            MetadataView metadata,
            boolean followersServe) {
        this.replies = replies;
        this.deadlines = deadlines;
        this.pipeline = pipeline;
        this.metadata = metadata;
        this.followersServe = followersServe;
    }

    /** Returns a follower's fetch session, or null if it is unknown here. */
    @Nullable
    FollowerSession<ParkedPosition> session(Read.Follower follower, FetchNumber fetch) {
        return sessions.fetched(follower.nodeId(), follower.brokerEpoch(), fetch);
    }

    /**
     * Adds a partition to the next response of a follower's fetch session, because it has new data since the follower
     * sent its fetch position. If a fetch of that session is waiting, it will be answered.
     */
    void onNewData(HostedPartition partition, LeaderEffect.Answer<?> answer) {
        FollowerSession<ParkedPosition> session = sessions.of(answer.followerId());
        if (session == null || session != answer.session()) {
            // The follower has started a new session, in which it requests all partitions again.
            return;
        }
        FetchPosition position = answer.position();
        session.add(new ParkedPosition(
                partition,
                new Read.Part(
                        partition.key(),
                        position.fetchOffset(),
                        Read.Follower.MAX_PARTITION_BYTES,
                        position.leaderEpoch(),
                        position.lastFetchedEpoch(),
                        position.logStartOffset(),
                        position.fetchOffset())));
        ParkedRead waiting = bySession.get(session);
        if (waiting != null) {
            due.add(waiting);
        }
    }

    /** Answers the waiting fetches of followers whose partitions have got new data since the last call. */
    void endTurn() {
        while (!due.isEmpty()) {
            ParkedRead parked = due.iterator().next();
            parked.request().gate().open();
            complete(parked);
        }
    }

    /** Answers a read that does not wait for more records. */
    void answerNow(
            Call<?> call,
            Read request,
            Authority authority,
            @Nullable HostedPartition[] hosted,
            ReadVerdict[] verdicts) {
        pipeline.answer(call, request, authority, hosted, verdicts);
    }

    void park(ParkedRead parked, long deadlineMs) {
        parked.park();
        if (parked.session() != null) {
            bySession.put(parked.session(), parked);
        }
        byGate.put(parked.request().gate(), parked);
        deadlines.add(parked, deadlineMs);
    }

    /** Answers a parked read with the available records. */
    void complete(ParkedRead parked) {
        parked.unpark();
        byGate.remove(parked.request().gate());
        deadlines.cancel(parked);
        Authority authority = parked.authority().updated(metadata.standing());
        FollowerSession<ParkedPosition> session = parked.session();
        if (session == null) {
            pipeline.answer(parked.call(), parked.request(), authority, parked.partitions(), parked.shard());
            return;
        }
        bySession.remove(session);
        due.remove(parked);
        List<@Nullable HostedPartition> partitions = new ArrayList<>(Arrays.asList(parked.partitions()));
        List<Read.Part> parts = new ArrayList<>(parked.request().parts());
        for (ParkedPosition position : session.takeAnswerable()) {
            partitions.add(position.partition());
            parts.add(position.part());
        }
        @Nullable HostedPartition[] all = partitions.toArray(new HostedPartition[0]);
        pipeline.answer(parked.call(), parked.request().of(parts), authority, all, parked.shard());
    }

    void onRelease(Call<?> call, ReleaseRead release) {
        ParkedRead parked = byGate.get(release.gate());
        if (parked != null) {
            complete(parked);
        }
        replies.reply(call, ReleaseRead.Reply.DONE);
    }

    /**
     * Answers the waiting reads that now have enough data. Call this when the high watermark has advanced, and
     * {@code bytes} more have become readable.
     */
    void onVisible(HostedPartition partition, long bytes) {
        WaitList waiting = partition.readers();
        boolean stableMoved = waiting.size() > 0 && partition.stableOffsetMoved();
        for (int place = waiting.size() - 1; place >= 0; place = Math.min(place, waiting.size()) - 1) {
            ParkedRead parked = waiting.read(place);
            Read request = parked.request();
            boolean sees =
                    switch (request.isolation()) {
                        // Followers need the new high watermark only if they serve consumers.
                        case LOG_END -> followersServe;
                        case READ_UNCOMMITTED -> true;
                        case READ_COMMITTED -> stableMoved;
                    };
            if (sees && request.isolation() == Isolation.LOG_END) {
                answerFollower(parked);
            } else if (sees && request.gate().add(bytes)) {
                // This removes the read from the list. The last read takes its index, and has been visited already.
                complete(parked);
            }
        }
    }

    /** Wakes the followers that wait at the partition. */
    void onWritten(HostedPartition partition) {
        WaitList waiting = partition.readers();
        for (int place = waiting.size() - 1; place >= 0; place = Math.min(place, waiting.size()) - 1) {
            ParkedRead parked = waiting.read(place);
            if (parked.request().isolation() == Isolation.LOG_END) {
                answerFollower(parked);
            }
        }
    }

    private void answerFollower(ParkedRead parked) {
        if (parked.session() == null) {
            parked.request().gate().open();
            complete(parked);
        } else {
            due.add(parked);
        }
    }

    /** Answers all waiting fetch sessions, because the shard stops. */
    void endSessions() {
        due.addAll(bySession.values());
        endTurn();
    }

    /** Answers every read that waits at a partition, because no more records will arrive there. */
    void wake(WaitList waiting) {
        while (waiting.size() > 0) {
            ParkedRead parked = waiting.read(waiting.size() - 1);
            parked.request().gate().open();
            complete(parked);
        }
    }
}
