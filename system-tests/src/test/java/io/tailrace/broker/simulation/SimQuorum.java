// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Network;
import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.broker.simulation.platform.SimThread;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;

/**
 * Stands in for Ratis. It keeps one committed log, and gives it Raft's guarantees as the nodes see them: only a leader
 * with a majority commits, nodes apply entries late, and a deposed leader notices late.
 */
final class SimQuorum {

    /** Lets a planted mistake append in whichever term is current. */
    static final long ANY_TERM = -1;

    private static final int VOTERS = 3;
    private static final long TICK_MS = 100;
    private static final long ELECTION_TIMEOUT_MS = 2_500;

    private record Entry(LogPosition position, byte[] bytes) {}

    private static final class Member {
        Replica replica;
        boolean votes;
        long heardMs;
        boolean isReported;

        /** The number of entries on its disk. */
        int stored;
    }

    private final Scheduler scheduler;
    private final Network network;
    private final SplittableRandom random;
    private final List<Entry> log = new ArrayList<>();
    private final Map<Integer, Member> members = new TreeMap<>();
    private Replica leader;
    private long term;
    private long nextElectionMs;
    private boolean isReelectionDue;

    SimQuorum(Scheduler scheduler, Network network) {
        this.scheduler = scheduler;
        this.network = network;
        this.random = scheduler.newRandom();
        scheduler.everyMs(TICK_MS, this::tick);
    }

    /** Adds the node as a member if it is none. */
    Replica newReplica(SimProcess process) {
        boolean lacksVoters = voters().count() < VOTERS;
        Member member = members.computeIfAbsent(process.host(), id -> new Member());
        member.votes |= lacksVoters;
        member.replica = new Replica(process, member);
        return member.replica;
    }

    List<Integer> voterIds() {
        return voters().map(member -> member.replica.id).toList();
    }

    /** As if the leader had paused, and had won the election that followed. */
    void reelectBeforeNextEntry() {
        isReelectionDue = true;
    }

    private Stream<Member> voters() {
        return members.values().stream().filter(member -> member.votes);
    }

    private boolean areLinked(Replica one, Replica other) {
        return one.isRunning()
                && other.isRunning()
                && network.reaches(one.id, other.id)
                && network.reaches(other.id, one.id);
    }

    private boolean hasMajority(Replica replica) {
        return 2 * voters().filter(member -> areLinked(replica, member.replica)).count() > voters().count();
    }

    private void tick() {
        if (leader != null && hasMajority(leader)) {
            nextElectionMs = scheduler.nowMs() + ELECTION_TIMEOUT_MS + random.nextLong(ELECTION_TIMEOUT_MS / 2);
            replicate();
        } else if (scheduler.nowMs() >= nextElectionMs) {
            elect(null);
        }
        members.values().forEach(member -> member.replica.checkLeader());
    }

    private boolean elect(Replica excluded) {
        List<Replica> candidates = voters().map(member -> member.replica)
                .filter(replica -> !replica.equals(excluded) && hasMajority(replica))
                .toList();
        leader = candidates.isEmpty() ? null : candidates.get(random.nextInt(candidates.size()));
        if (leader != null) {
            term++;
            scheduler.log("QUORUM node " + leader.id + " leads term " + term);
            members.values().forEach(member -> member.isReported = false);
            replicate();
        }
        return leader != null;
    }

    private void replicate() {
        members.forEach((id, member) -> {
            if (areLinked(leader, member.replica)) {
                member.heardMs = scheduler.nowMs();
                member.isReported = false;
                member.replica.catchUp();
            } else if (!member.isReported && scheduler.nowMs() - member.heardMs > ELECTION_TIMEOUT_MS) {
                member.isReported = true;
                Replica reporter = leader;
                reporter.deliver(() -> reporter.onSilent.accept(id));
            }
        });
    }

    /** The other nodes notice at once that a process has ended, because its machine refuses connections. */
    private void onExit(Replica ended) {
        for (Member member : members.values()) {
            Replica other = member.replica;
            if (other.isRunning() && network.reaches(ended.id, other.id)) {
                other.deliver(() -> other.onEnded.accept(ended.id));
                if (ended.equals(leader)) {
                    nextElectionMs = scheduler.nowMs() + random.nextLong(3 * TICK_MS);
                }
            }
        }
    }

    /** The log as one process sees it. */
    final class Replica implements MetadataLog {

        private final SimProcess process;
        private final Member member;
        private final int id;
        private final SimThread thread;
        private Listener listener;
        private IntConsumer onEnded = nodeId -> {};
        private IntConsumer onSilent = nodeId -> {};
        private int delivered;
        private long knownTerm;
        private int knownLeader = -1;
        private long lastDeliveryNanos;
        private long lastChangeNanos;

        private Replica(SimProcess process, Member member) {
            this.process = process;
            this.member = member;
            this.id = process.host();
            this.thread = new SimThread(process);
            process.addExitListener(() -> onExit(this));
        }

        void onTrouble(IntConsumer ended, IntConsumer silent) {
            onEnded = ended;
            onSilent = silent;
        }

        private boolean isRunning() {
            return listener != null && process.isRunning();
        }

        /** Replays the entries on this node's disk, so the node sees old images before it has a leader. */
        @Override
        public void start(Listener newListener) {
            scheduler.afterNanos(0, () -> {
                listener = newListener;
                deliverEntries(member.stored);
            });
        }

        private void catchUp() {
            if (log.size() - delivered > 10 && !equals(leader) && random.nextBoolean()) {
                installSnapshot(leader.listener.snapshot());
            }
            deliverEntries(log.size());
            member.stored = log.size();
            announce(term, leader.id);
        }

        private void installSnapshot(Snapshot snapshot) {
            if (snapshot.position().index() >= delivered) {
                delivered = (int) snapshot.position().index() + 1;
                notify(it -> it.onRestored(snapshot.position(), snapshot.bytes()));
            }
        }

        private void deliverEntries(int end) {
            for (; delivered < end; delivered++) {
                Entry entry = log.get(delivered);
                notify(it -> it.onCommitted(entry.position, entry.bytes));
            }
        }

        private void checkLeader() {
            if (isRunning() && scheduler.nowMs() - member.heardMs > ELECTION_TIMEOUT_MS) {
                announce(knownTerm, -1);
                leader = equals(leader) ? null : leader;
            }
        }

        private void announce(long newTerm, int newLeader) {
            if (newTerm != knownTerm || newLeader != knownLeader) {
                knownTerm = newTerm;
                knownLeader = newLeader;
                notify(it -> it.onLeadership(newTerm, newLeader));
            }
        }

        private void notify(Consumer<Listener> event) {
            deliver(() -> Optional.ofNullable(listener).ifPresent(event));
        }

        /** Runs callbacks in order. Now and then a node lags, so that nodes act on different images. */
        private void deliver(Runnable callback) {
            long lagNanos = random.nextInt(10) == 0 ? random.nextLong(300_000_000) : network.latencyNanos();
            lastDeliveryNanos = Math.max(lastDeliveryNanos, scheduler.nowNanos() + lagNanos);
            scheduler.afterNanos(lastDeliveryNanos - scheduler.nowNanos(), () -> thread.execute(callback));
        }

        /** Makes a change after a round trip, if this node still leads the same term with a majority. */
        private <T> CompletionStage<T> asLeader(Supplier<T> change) {
            return asLeader(knownTerm, change);
        }

        private <T> CompletionStage<T> asLeader(long requestTerm, Supplier<T> change) {
            CompletableFuture<T> result = new CompletableFuture<>();
            lastChangeNanos = Math.max(lastChangeNanos, scheduler.nowNanos() + 2 * network.latencyNanos());
            scheduler.afterNanos(lastChangeNanos - scheduler.nowNanos(), () -> {
                boolean leads = equals(leader) && term == requestTerm;
                if (leads && hasMajority(this)) {
                    T value = change.get();
                    deliver(() -> result.complete(value));
                } else {
                    leader = leads ? null : leader; // no later entry of this term may commit
                    deliver(() -> result.completeExceptionally(new IOException("node " + id + " does not lead")));
                }
            });
            return result;
        }

        @Override
        public CompletionStage<Long> append(long entryTerm, byte[] entry) {
            if (isReelectionDue && equals(leader)) {
                isReelectionDue = false;
                scheduler.log("QUORUM node " + id + " leads term " + ++term + " too");
                replicate();
            }
            return asLeader(entryTerm == ANY_TERM ? term : entryTerm, () -> {
                log.add(new Entry(new LogPosition(term, log.size()), entry));
                replicate();
                return log.size() - 1L;
            });
        }

        @Override
        public CompletionStage<Void> resign() {
            return asLeader(() -> {
                if (!elect(this)) {
                    announce(knownTerm, -1);
                }
                return null;
            });
        }

        @Override
        public QuorumView describe() {
            Map<Boolean, List<QuorumView.Member>> byVote = Map.of(true, new ArrayList<>(), false, new ArrayList<>());
            members.forEach((nodeId, it) -> byVote.get(it.votes)
                    .add(new QuorumView.Member(
                            nodeId,
                            "",
                            it.stored,
                            knownLeader == id ? Math.max(0, scheduler.nowMs() - it.heardMs) : -1)));
            return new QuorumView(knownLeader, knownTerm, delivered, byVote.get(true), byVote.get(false));
        }

        @Override
        public CompletionStage<Void> admit(int nodeId, String directoryId, String address, int maxVoters) {
            throw new UnsupportedOperationException("a node becomes a member when it starts");
        }

        @Override
        public CompletionStage<Void> expel(int nodeId, int maxVoters) {
            return asLeader(() -> {
                members.remove(nodeId);
                members.values().forEach(it -> it.votes |= voters().count() < maxVoters);
                return null;
            });
        }

        @Override
        public CompletionStage<Void> setVote(int nodeId, boolean votes) {
            return asLeader(() -> {
                Optional.ofNullable(members.get(nodeId)).ifPresent(it -> it.votes = votes);
                return null;
            });
        }

        @Override
        public void close() {
            scheduler.afterNanos(0, () -> listener = null);
        }
    }
}
