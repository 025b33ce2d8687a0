// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Network;
import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.broker.simulation.platform.SimThread;
import io.tailrace.broker.simulation.platform.TimedDisk;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;

/**
 * Stands in for Ratis. It keeps one committed log, and gives it Raft's guarantees as the nodes see them: only a leader
 * with a majority commits, nodes apply entries late, and a deposed leader notices late.
 *
 * <p>The log is on the node's disk. As in Ratis, a leader whose disk hangs commits nothing but keeps leading. Any other
 * such node applies nothing, casts no vote, and stops responding at the next entry.
 */
final class SimQuorum {

    /** Lets a planted mistake append in whichever term is current. */
    static final long ANY_TERM = -1;

    private static final int VOTERS = 3;
    private static final long TICK_MS = 100;
    private static final long ELECTION_TIMEOUT_MS = 2_500;

    private record Entry(LogPosition position, byte[] bytes) {}

    /** A change that its leader has accepted, and that waits for the disks. */
    private record Proposal(long term, Runnable commit, Runnable reject) {}

    private static final class Member {
        Replica replica;
        boolean votes;
        long heardMs;

        /** The number of entries on its disk. */
        int stored;

        /** The term on its disk. A voter that forgot it would confirm the heartbeats of a replaced controller. */
        long storedTerm;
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
    private long commitDelayMs;

    SimQuorum(Scheduler scheduler, Network network) {
        this.scheduler = scheduler;
        this.network = network;
        this.random = scheduler.newRandom();
        scheduler.everyMs(TICK_MS, this::tick);
    }

    /** Adds the node as a member if it is none. */
    Replica newReplica(SimProcess process, TimedDisk disk) {
        boolean lacksVoters = voters().count() < VOTERS;
        Member member = members.computeIfAbsent(process.host(), id -> new Member());
        member.votes |= lacksVoters;
        member.replica = new Replica(process, disk, member);
        return member.replica;
    }

    List<Integer> voterIds() {
        return voters().map(member -> member.replica.id).toList();
    }

    /** As if the leader had paused, and had won the election that followed. */
    void reelectBeforeNextEntry() {
        isReelectionDue = true;
    }

    /** All nodes enter a term in which nobody is elected. */
    void splitVote(long durationMs) {
        leader = null;
        term++;
        nextElectionMs = scheduler.nowMs() + durationMs - 3 * TICK_MS; // a node may learn the result this late
        members.values().forEach(member -> member.replica.announce(term, -1));
    }

    void delayCommits(long delayMs) {
        commitDelayMs = delayMs;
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

    private boolean responds(Member member, Replica to) {
        return areLinked(to, member.replica) && !(member.replica.disk.isHanging() && member.stored < log.size());
    }

    private boolean hasMajority(Replica replica) {
        return isMajority(member -> responds(member, replica));
    }

    /** Returns true if the node and a majority can store an entry or a vote. */
    private boolean canStore(Replica replica) {
        return !replica.disk.isHanging()
                && isMajority(member -> areLinked(replica, member.replica) && !member.replica.disk.isHanging());
    }

    private boolean isMajority(Predicate<Member> counts) {
        return 2 * voters().filter(counts).count() > voters().count();
    }

    /** Returns the time in which the node and the fastest majority sync an entry. */
    private long syncNanos(Replica replica) {
        long ofMajority = voters().filter(member -> responds(member, replica))
                .mapToLong(member -> member.replica.disk.latencyNanos())
                .sorted()
                .skip(voters().count() / 2)
                .findFirst()
                .orElse(0);
        return Math.max(replica.disk.latencyNanos(), ofMajority) + commitDelayMs * 1_000_000;
    }

    private void tick() {
        if (leader != null && hasMajority(leader)) {
            nextElectionMs = scheduler.nowMs() + ELECTION_TIMEOUT_MS + random.nextLong(ELECTION_TIMEOUT_MS / 2);
            replicate();
        } else if (scheduler.nowMs() >= nextElectionMs) {
            elect(null);
        }
        for (Member member : List.copyOf(members.values())) {
            member.replica.checkLeader();
            member.replica.decide();
        }
    }

    private boolean elect(Replica excluded) {
        List<Replica> candidates = voters().map(member -> member.replica)
                .filter(replica -> !replica.equals(excluded) && canStore(replica))
                .toList();
        leader = candidates.isEmpty() ? null : candidates.get(random.nextInt(candidates.size()));
        if (leader != null) {
            term++;
            scheduler.log("QUORUM node " + leader.id + " leads term " + term);
            replicate();
        }
        return leader != null;
    }

    private void replicate() {
        members.forEach((id, member) -> {
            if (responds(member, leader)) {
                member.heardMs = scheduler.nowMs();
                member.replica.catchUp();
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
        private final TimedDisk disk;
        private final Member member;
        private final Deque<Proposal> proposals = new ArrayDeque<>();
        private final int id;
        private final SimThread thread;
        private Listener listener;
        private IntConsumer onEnded = nodeId -> {};
        private int delivered;
        private long knownTerm;
        private int knownLeader = -1;
        private long lastDeliveryNanos;
        private long lastChangeNanos;

        private Replica(SimProcess process, TimedDisk disk, Member member) {
            this.process = process;
            this.disk = disk;
            this.member = member;
            this.knownTerm = member.storedTerm;
            this.id = process.host();
            this.thread = new SimThread(process);
            process.addExitListener(() -> onExit(this));
        }

        void onEnded(IntConsumer ended) {
            onEnded = ended;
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
            if (disk.isHanging() && !equals(leader)) {
                announce(knownTerm, knownTerm == term ? knownLeader : -1); // it cannot store a new term
                return;
            }
            if (member.stored < log.size() && !equals(leader)) {
                lastDeliveryNanos = Math.max(lastDeliveryNanos, scheduler.nowNanos() + disk.latencyNanos());
            }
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
                member.storedTerm = newTerm;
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

        /** Makes a change after a round trip and a sync, if this node still leads the same term with a majority. */
        private <T> CompletionStage<T> asLeader(Supplier<T> change) {
            return asLeader(knownTerm, change);
        }

        private <T> CompletionStage<T> asLeader(long requestTerm, Supplier<T> change) {
            CompletableFuture<T> result = new CompletableFuture<>();
            Runnable commit = () -> {
                T value = change.get();
                deliver(() -> result.complete(value));
            };
            lastChangeNanos =
                    Math.max(lastChangeNanos, scheduler.nowNanos() + 2 * network.latencyNanos() + syncNanos(this));
            scheduler.afterNanos(lastChangeNanos - scheduler.nowNanos(), () -> {
                proposals.add(new Proposal(requestTerm, commit, () -> reject(result)));
                decide();
            });
            return result;
        }

        /** Commits or rejects the proposals in order, until one has to wait for a disk. */
        private void decide() {
            while (!proposals.isEmpty()) {
                boolean leads = equals(leader) && term == proposals.peek().term;
                if (!leads || !hasMajority(this)) {
                    leader = leads ? null : leader; // no later entry of this term may commit
                    proposals.remove().reject.run();
                } else if (canStore(this)) {
                    proposals.remove().commit.run();
                } else {
                    return;
                }
            }
        }

        private void reject(CompletableFuture<?> result) {
            deliver(() -> result.completeExceptionally(new IOException("node " + id + " does not lead")));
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

        /** Needs no disk of this node, and overtakes the entries that wait for it. */
        @Override
        public CompletionStage<Void> resign() {
            CompletableFuture<Void> result = new CompletableFuture<>();
            scheduler.afterNanos(2 * network.latencyNanos(), () -> {
                if (!equals(leader) || !isRunning()) {
                    reject(result);
                    return;
                }
                if (!hasMajority(this) || !elect(this)) {
                    leader = null;
                    announce(knownTerm, -1);
                }
                deliver(() -> result.complete(null));
            });
            return result;
        }

        @Override
        public void replaceLeader(int nodeId) {
            scheduler.afterNanos(4 * network.latencyNanos(), () -> {
                if (leader != null && leader.id == nodeId && member.votes && hasMajority(this)) {
                    elect(leader);
                }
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
