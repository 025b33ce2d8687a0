// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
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
    private final ColdReads reader;
    private final boolean followersServe;

    /**
     * A fetch position that a follower sent earlier in its session and that the leader has parked. It now needs a
     * response.
     */
    record Kept(HostedPartition partition, Read.Part part) {}

    /** The parked reads by their gate, through which other shards can release them. */
    private final Map<ReadGate, ParkedRead> byGate = new HashMap<>();

    private final FollowerSessions<Kept> sessions = new FollowerSessions<>();
    private final Map<FollowerSession<Kept>, ParkedRead> bySession = new HashMap<>();

    /**
     * The fetch-session reads that have new data. They are answered at the end of the turn, because the turn may add
     * more records.
     */
    private final Set<ParkedRead> due = new LinkedHashSet<>();

    /** @param followersServe true if consumers read from followers, which then need each new high watermark at once */
    ParkedReads(Replies replies, DeadlineWheel deadlines, ColdReads reader, boolean followersServe) {
        this.replies = replies;
        this.deadlines = deadlines;
        this.reader = reader;
        this.followersServe = followersServe;
    }

    /** Returns a follower's fetch session, or null if it is unknown here. */
    @Nullable
    FollowerSession<Kept> session(Read.Follower follower, FetchNumber fetch) {
        return sessions.fetched(follower.nodeId(), follower.brokerEpoch(), fetch);
    }

    /**
     * Queues a response for a fetch position that a follower sent earlier in its session. It is sent with the session's
     * waiting read, or with the next one.
     */
    void onNews(HostedPartition partition, LeaderEffect.Answer<?> answer) {
        FollowerSession<Kept> session = sessions.of(answer.followerId());
        if (session == null || session != answer.session()) {
            return; // the follower sends all positions in its new session
        }
        FetchPosition position = answer.position();
        session.add(new Kept(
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

    /** Answers the followers that have got new data in this turn. */
    void endTurn() {
        while (!due.isEmpty()) {
            ParkedRead parked = due.iterator().next();
            parked.request().gate().open();
            complete(parked);
        }
    }

    /** Answers a read that does not wait for more records. */
    void answerNow(Call<?> call, Read request, @Nullable HostedPartition[] hosted, ReadVerdict[] verdicts) {
        reader.answer(call, request, hosted, verdicts);
    }

    void park(ParkedRead parked) {
        parked.park();
        if (parked.session() != null) {
            bySession.put(parked.session(), parked);
        }
        byGate.put(parked.request().gate(), parked);
        deadlines.add(parked, parked.request().deadlineMs());
    }

    /** Answers a parked read with the available records. */
    void complete(ParkedRead parked) {
        parked.unpark();
        byGate.remove(parked.request().gate());
        deadlines.cancel(parked);
        FollowerSession<Kept> session = parked.session();
        if (session == null) {
            reader.answer(parked.call(), parked.request(), parked.partitions());
            return;
        }
        bySession.remove(session);
        due.remove(parked);
        List<@Nullable HostedPartition> partitions = new ArrayList<>(Arrays.asList(parked.partitions()));
        List<Read.Part> parts = new ArrayList<>(parked.request().parts());
        for (Kept kept : session.takeAnswerable()) {
            partitions.add(kept.partition());
            parts.add(kept.part());
        }
        @Nullable HostedPartition[] all = partitions.toArray(new HostedPartition[0]);
        reader.answer(parked.call(), parked.request().of(parts), all);
    }

    void onRelease(Call<?> call, ReleaseRead release) {
        ParkedRead parked = byGate.get(release.gate());
        if (parked != null) {
            complete(parked);
        }
        replies.reply(call, ReleaseRead.Reply.DONE);
    }

    /** Call this when {@code bytes} more have become visible to the partition's readers. */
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
                complete(parked); // an already visited read moves into this index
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
