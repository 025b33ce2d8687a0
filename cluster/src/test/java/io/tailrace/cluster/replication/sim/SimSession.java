// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication.sim;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchNumber;
import io.tailrace.cluster.replication.FetchPosition;
import io.tailrace.cluster.replication.FollowerEvent;
import io.tailrace.cluster.replication.FollowerReplica;
import io.tailrace.cluster.replication.FollowerSession;
import io.tailrace.cluster.replication.FollowerSessions;
import io.tailrace.cluster.replication.LeaderEffect;
import io.tailrace.cluster.replication.LeaderEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/** The fetches of a node in sessions, as a follower and as a leader: one at a time to each leader, and an empty one while a position is kept there. */
final class SimSession {

    private static final long LONG_POLL_MS = 25;

    /** @param highWatermark that the follower knows */
    record Told(FetchPosition position, long highWatermark) {}

    /** @param entries that come along */
    record Answered(Told told, FetchAnswer answer, List<SimLog.Entry> entries) {

        /** Whether the follower may as well hear it later. */
        boolean isNothing() {
            return answer.error() == Errors.NONE && answer.diverging() == null && entries.isEmpty();
        }
    }

    /** The end of this node at one leader. */
    private static final class ToLeader {
        private final CopySession session = new CopySession();
        private boolean isFetching;
    }

    private static final class Waiting {
        private final SimNode from;

        /** The start of the node that fetches: an answer comes by its connection, or not at all. */
        private final String start;

        private final FetchNumber number;
        private final List<Answered> answers = new ArrayList<>();
        private boolean isOver;

        Waiting(SimNode from, String start, FetchNumber number) {
            this.from = from;
            this.start = start;
            this.number = number;
        }
    }

    private final SimNode node;
    private final SimCluster cluster;
    private final Map<Integer, ToLeader> leaders = new HashMap<>();
    private final FollowerSessions<Told> followers = new FollowerSessions<>();
    private final Map<FollowerSession<Told>, Waiting> waiting = new HashMap<>();

    /** Of one start of a node. */
    SimSession(SimNode node, SimCluster cluster) {
        this.node = node;
        this.cluster = cluster;
    }

    // ---- as a follower

    /** Fetches from the leader, unless a fetch is under way or no position is changed or kept. */
    void pump(FollowerReplica follower) {
        int leaderId = follower.leaderId();
        ToLeader to = leaders.computeIfAbsent(leaderId, first -> new ToLeader());
        FetchPosition position = follower.position(cluster.clock().nowMs()).orElse(null);
        if (leaderId < 0 || to.isFetching || (position == null && !follower.isAsking())) {
            return;
        }
        to.isFetching = true;
        List<Told> told = new ArrayList<>();
        if (position != null) {
            node.follow(new FollowerEvent.Asked(position));
            told.add(new Told(position, node.highWatermark()));
        }
        FetchNumber number = to.session.next(cluster.clock().nowMs());
        long epoch = node.brokerEpoch();
        String start = node.name();
        cluster.network().send(node.id(), leaderId, () -> {
            SimNode other = cluster.node(leaderId);
            other.receive(() -> other.sessions().onFetch(node, start, epoch, number, told));
        });
        node.after(SimProcess.TIMEOUT_MS, () -> ended(leaderId, number, CopySession.Outcome.NONE, List.of()));
    }

    private void ended(int leaderId, FetchNumber number, CopySession.Outcome outcome, List<Answered> answers) {
        ToLeader to = leaders.get(leaderId);
        if (to == null
                || !to.isFetching
                || !to.session.next(cluster.clock().nowMs()).equals(number)) {
            return; // it is over
        }
        to.isFetching = false;
        answers.forEach(node::onAnswer);
        CopySession.Unanswered others =
                to.session.ended(outcome, cluster.clock().nowMs());
        if (others != CopySession.Unanswered.KEPT) {
            node.sendAgain(leaderId, others == CopySession.Unanswered.FAILED);
        }
        node.pump();
    }

    // ---- as a leader

    private void onFetch(SimNode from, String start, long brokerEpoch, FetchNumber number, List<Told> told) {
        FollowerSession<Told> session = followers.fetched(from.id(), brokerEpoch, number);
        Waiting fetch = new Waiting(from, start, number);
        if (session == null) {
            reply(fetch, CopySession.Outcome.UNKNOWN);
            return;
        }
        List<Told> all = new ArrayList<>(told);
        all.addAll(session.takeNews());
        boolean isNews = false;
        for (Told it : all) {
            Answered answered = node.look(
                    from.id(),
                    brokerEpoch,
                    it,
                    new LeaderEvent.Keeping(session, it.position().lastFetchedEpoch(), it.highWatermark()));
            if (answered != null) {
                fetch.answers.add(answered);
                isNews |= !answered.isNothing();
            }
        }
        if (isNews) {
            reply(fetch, CopySession.Outcome.NEWS);
        } else {
            waiting.put(session, fetch);
            node.after(LONG_POLL_MS, () -> wake(session, fetch));
        }
    }

    void onNews(LeaderEffect.Answer<?> answer) {
        FollowerSession<Told> session = followers.of(answer.followerId());
        if (session != null && session == answer.session()) {
            session.add(new Told(answer.position(), answer.position().fetchOffset()));
            Waiting fetch = waiting.get(session);
            if (fetch != null) {
                node.after(0, () -> wake(session, fetch));
            }
        }
    }

    private void wake(FollowerSession<Told> session, Waiting fetch) {
        if (fetch.isOver) {
            return;
        }
        waiting.remove(session, fetch);
        List<Told> again =
                new ArrayList<>(fetch.answers.stream().map(Answered::told).toList());
        again.addAll(session.takeNews());
        fetch.answers.clear();
        again.forEach(told -> fetch.answers.add(node.read(told)));
        reply(fetch, CopySession.Outcome.NEWS);
    }

    private void reply(Waiting fetch, CopySession.Outcome outcome) {
        fetch.isOver = true;
        SimNode to = fetch.from;
        int leaderId = node.id();
        List<Answered> answers = List.copyOf(fetch.answers);
        cluster.network()
                .send(
                        leaderId,
                        to.id(),
                        () -> to.receive(() -> {
                            if (to.name().equals(fetch.start)) {
                                to.sessions().ended(leaderId, fetch.number, outcome, answers);
                            }
                        }));
    }
}
