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

/** The long polls of a shard: fetches that wait for bytes, until there are enough or their time is over. */
final class ParkedReads {

    private final Replies replies;
    private final DeadlineWheel deadlines;
    private final ColdReads reader;
    private final boolean followersServe;

    /** A position that a follower sent in its session, to be answered now. */
    record Kept(HostedPartition partition, Read.Part part) {}

    /** Reads that share a gate with other shards and may be released from there. */
    private final Map<ReadGate, ParkedRead> byGate = new HashMap<>();

    private final FollowerSessions<Kept> sessions = new FollowerSessions<>();
    private final Map<FollowerSession<Kept>, ParkedRead> bySession = new HashMap<>();

    /** Reads in sessions that are answered when the turn ends: until then there may be more for them. */
    private final Set<ParkedRead> due = new LinkedHashSet<>();

    /** @param followersServe whether followers have to hear of the high watermark at once, since consumers read from them */
    ParkedReads(Replies replies, DeadlineWheel deadlines, ColdReads reader, boolean followersServe) {
        this.replies = replies;
        this.deadlines = deadlines;
        this.reader = reader;
        this.followersServe = followersServe;
    }

    /** The session in which a follower reads; null if it is not known here. */
    @Nullable
    FollowerSession<Kept> session(Read.Follower follower, FetchNumber fetch) {
        return sessions.fetched(follower.nodeId(), follower.brokerEpoch(), fetch);
    }

    /** A partition with a kept position has news for a follower. It goes out with the session's waiting read, or the next one. */
    void onNews(HostedPartition partition, LeaderEffect.Answer<?> answer) {
        FollowerSession<Kept> session = sessions.of(answer.followerId());
        if (session == null || session != answer.session()) {
            return; // it sends all positions in its new session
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

    /** Answers the followers for which this turn has brought something. */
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

    /** Answers a parked read with what there is. */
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
        for (Kept kept : session.takeNews()) {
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

    /** Readers of the partition can see {@code bytes} more. */
    void onVisible(HostedPartition partition, long bytes) {
        WaitList waiting = partition.readers();
        boolean stableMoved = waiting.size() > 0 && partition.stableOffsetMoved();
        for (int place = waiting.size() - 1; place >= 0; place = Math.min(place, waiting.size()) - 1) {
            ParkedRead parked = waiting.read(place);
            Read request = parked.request();
            boolean sees =
                    switch (request.isolation()) {
                        case LOG_END -> followersServe; // else the response at the time of the write was enough
                        case READ_UNCOMMITTED -> true;
                        case READ_COMMITTED -> stableMoved;
                    };
            if (sees && request.isolation() == Isolation.LOG_END) {
                answerFollower(parked);
            } else if (sees && request.gate().add(bytes)) {
                complete(parked); // its place is taken by one already looked at
            }
        }
    }

    /** Followers of the partition have something to copy. */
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

    /** Answers the followers that wait for news, at no partition in particular: the shard stops. */
    void endSessions() {
        due.addAll(bySession.values());
        endTurn();
    }

    /** Answers every read that waits at a partition: it will not get anything from there any more. */
    void wake(WaitList waiting) {
        while (waiting.size() > 0) {
            ParkedRead parked = waiting.read(waiting.size() - 1);
            parked.request().gate().open();
            complete(parked);
        }
    }
}
