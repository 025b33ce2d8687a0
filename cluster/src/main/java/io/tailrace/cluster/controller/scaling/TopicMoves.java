// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.ReassignmentChanges;
import io.tailrace.cluster.controller.scaling.MoveQueue.Move;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.Racks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans where the replicas of one topic go while nodes join and leave.
 *
 * <p>It moves only the replicas on leaving or lost nodes, those that crowd a rack ({@link RackSpread}), those that the
 * topic's {@link LeaderRacks} need, and as many
 * others as joining nodes need for an equal share.
 * Afterwards the nodes differ by at most one replica of the topic and one preferred leader, as far as the remaining
 * replicas allow. A move never reduces the number of racks that a partition spans. A partition without a leader does
 * not move; nor does a replica that fits on no disk, or that only a restarting node can take. A running reassignment is
 * changed only if its target includes a leaving or lost node, because it might never end.
 */
final class TopicMoves {

    /** A node's replica counts, ordered first by this topic's count and then by that of all topics. */
    private record Load(int ofTopic, int ofAll, int node) implements Comparable<Load> {

        /** Returns true if moving a replica from this node to the other one makes their loads more even. */
        boolean isRelievedBy(Load taker) {
            int difference = ofTopic - taker.ofTopic;
            return difference >= 2 || difference == 1 && ofAll - taker.ofAll >= 2;
        }

        @Override
        public int compareTo(Load other) {
            if (ofTopic != other.ofTopic) {
                return Integer.compare(ofTopic, other.ofTopic);
            }
            return ofAll != other.ofAll ? Integer.compare(ofAll, other.ofAll) : Integer.compare(node, other.node);
        }
    }

    private final TopicImage topic;
    private final ScalingNodes nodes;
    private final LeaderRacks leaderRacks;

    /** By partition: its replicas once this plan is carried out, the preferred leader first. */
    private final List<List<Integer>> targets = new ArrayList<>();

    /**
     * The planned number of this topic's replicas on each node. {@code preferred} has the number of partitions of which
     * each node is the preferred leader.
     */
    private final Map<Integer, Integer> replicas = new HashMap<>();

    private final Map<Integer, Integer> preferred = new HashMap<>();

    /**
     * The destination nodes for this topic's replicas on leaving or lost nodes. Computed when the first such replica is
     * found.
     */
    private @Nullable Successors successors;

    private boolean blocked;
    private boolean shrunk;

    TopicMoves(TopicImage topic, ScalingNodes nodes, LeaderRacks leaderRacks) {
        this.leaderRacks = leaderRacks;
        this.topic = topic;
        this.nodes = nodes;
        for (PartitionImage partition : topic.partitions()) {
            List<Integer> target = ReassignmentChanges.target(partition);
            targets.add(target);
            target.forEach(node -> replicas.merge(node, 1, Integer::sum));
            preferred.merge(target.getFirst(), 1, Integer::sum);
        }
    }

    /** Returns true if a replica has to move and no node has space for it on its disks. */
    boolean isBlocked() {
        return blocked;
    }

    /** Returns true if a reassignment of an earlier plan, or of an operator, is under way. */
    boolean isMoving() {
        return topic.partitions().stream().anyMatch(ReassignmentChanges::isOngoing);
    }

    /**
     * Returns true if the plan removes a replica from a partition without adding another, because too few nodes remain
     * in the cluster.
     */
    boolean isShrunk() {
        return shrunk;
    }

    /** Returns the moves that carry the plan out. */
    List<Move> moves() {
        List<Move> moves = new ArrayList<>();
        for (PartitionImage partition : topic.partitions()) {
            List<Integer> target = targets.get(partition.index());
            if (!target.equals(ReassignmentChanges.target(partition))) {
                moves.add(new Move(partition, List.copyOf(target)));
            }
        }
        return moves;
    }

    /**
     * Plans to move the replicas off leaving and lost nodes, and to bring each partition to the wanted replication
     * factor.
     *
     * @param min the number of replicas that each partition should have, as far as there are nodes; 0 to add none
     * @param max replicas above this number are removed
     */
    void replace(int min, int max) {
        for (PartitionImage partition : topic.partitions()) {
            List<Integer> target = targets.get(partition.index());
            for (int node : List.copyOf(target)) {
                if (nodes.isGone(node) && partition.leader() != PartitionImage.NO_LEADER) {
                    replace(node, partition, target);
                }
            }
            if (isSettled(partition)) {
                add(min - target.size(), partition.index(), target);
                while (target.size() > max && removeOne(partition, target)) {
                    continue;
                }
            }
        }
    }

    /**
     * Moves replicas out of a rack that has most of a partition's replicas, as far as other racks have nodes.
     *
     * @return false if a move must wait for disk space, or for the partition to have a leader and no reassignment
     */
    boolean spreadRacks() {
        boolean isComplete = true;
        Racks racks = nodes.racks();
        for (PartitionImage partition : topic.partitions()) {
            List<Integer> target = targets.get(partition.index());
            while (racks.areReplicasAtRisk(target)) {
                Comparator<Integer> byRack = Comparator.comparingInt(node -> racks.countBeside(node, target));
                int giver = Collections.max(target, byRack.thenComparing(byLoad()));
                List<Integer> better = nodes.takers().stream()
                        .filter(node -> !target.contains(node)
                                && racks.countBeside(node, target) <= racks.countBeside(giver, target) - 2)
                        .toList();
                Optional<Integer> taker = better.stream()
                        .filter(node -> nodes.fits(node, nodes.bytes(topic, partition.index())))
                        .min(byRack.thenComparing(byLoad()));
                if (taker.isEmpty() || !isSettled(partition)) {
                    isComplete &= better.isEmpty();
                    break;
                }
                move(partition.index(), target.indexOf(giver), taker.get());
            }
        }
        return isComplete;
    }

    /** Gives each partition a replica in each of the topic's leader racks, as far as it has replicas, and sorts them. */
    void followLeaderRacks() {
        int named = leaderRacks.names().size();
        for (int index = 0; named > 0 && index < targets.size(); index++) {
            if (isSettled(topic.partitions().get(index))) {
                for (int rank = 0; rank < named; rank++) {
                    moveIntoRack(index, rank);
                }
                List<Integer> target = targets.get(index);
                int first = target.getFirst();
                target.sort(Comparator.comparingInt(leaderRacks::rank));
                prefer(first, target.getFirst());
            }
        }
    }

    /** Gives up a replica that shares its rack, or else the one in the worst rack, so the number of racks never falls. */
    private void moveIntoRack(int partition, int rank) {
        List<Integer> target = targets.get(partition);
        if (target.stream().anyMatch(node -> leaderRacks.rank(node) == rank)) {
            return;
        }
        Racks racks = nodes.racks();
        Optional<Integer> giver = target.stream()
                .filter(node -> leaderRacks.rank(node) > rank || racks.countBeside(node, target) > 1)
                .max(Comparator.<Integer>comparingInt(node -> racks.countBeside(node, target))
                        .thenComparingInt(leaderRacks::rank)
                        .thenComparing(byLoad()));
        Optional<Integer> taker = nodes.takers().stream()
                .filter(node -> leaderRacks.rank(node) == rank && nodes.fits(node, nodes.bytes(topic, partition)))
                .min(byLoad());
        if (giver.isPresent() && taker.isPresent()) {
            move(partition, target.indexOf(giver.get()), taker.get());
        }
    }

    /**
     * Moves replicas from the nodes with the most replicas of this topic to joining nodes, until these have their
     * share.
     */
    void fill() {
        if (nodes.joining().isEmpty()) {
            return;
        }
        Candidates candidates = new Candidates(targets);
        List<Integer> receivers = new ArrayList<>(nodes.joining());
        while (!receivers.isEmpty()) {
            int taker = receivers.stream().min(byLoad()).orElseThrow();
            if (!fill(taker, candidates)) {
                receivers.remove((Integer) taker);
            }
        }
    }

    /** Changes the order of replicas so that no node is preferred as leader much more often than another. Copies nothing. */
    void spreadLeaders() {
        boolean changed = true;
        while (changed) {
            changed = false;
            for (PartitionImage partition : topic.partitions()) {
                List<Integer> target = targets.get(partition.index());
                int first = target.getFirst();
                OptionalInt better = target.stream()
                        .mapToInt(it -> it)
                        .filter(node -> preferred(first) - preferred(node) >= 2 && mayLead(node, target))
                        .findFirst();
                if (better.isPresent() && isSettled(partition)) {
                    passLead(partition.index(), first, better.getAsInt());
                    changed = true;
                }
            }
        }
        if (!isMoving() && areLeadersUneven()) {
            levelLeaders();
        }
    }

    private boolean areLeadersUneven() {
        IntSummaryStatistics counts = replicas.keySet().stream()
                .filter(node -> replicas(node) > 0)
                .mapToInt(this::preferred)
                .summaryStatistics();
        return counts.getMax() - counts.getMin() >= 2;
    }

    /**
     * Evens out the number of partitions of which each node is the preferred leader. If the busiest node cannot hand a
     * partition directly to the least busy one, it uses a chain of handovers through other nodes.
     */
    private void levelLeaders() {
        Levelling<Integer> levelling = new Levelling<>(
                this::preferred,
                partition -> targets.get(partition).stream()
                        .filter(node -> mayLead(node, targets.get(partition)))
                        .toList(),
                this::passLead);
        for (PartitionImage partition : topic.partitions()) {
            if (isSettled(partition)) {
                levelling.add(partition.index(), targets.get(partition.index()).getFirst());
            }
        }
        levelling.level();
    }

    private boolean mayLead(int node, List<Integer> target) {
        return nodes.takers().contains(node) && leaderRacks.isBest(node, target);
    }

    private void passLead(int partition, int from, int to) {
        List<Integer> target = targets.get(partition);
        Collections.swap(target, 0, target.indexOf(to));
        prefer(from, to);
    }

    private static boolean isSettled(PartitionImage partition) {
        return partition.leader() != PartitionImage.NO_LEADER && !ReassignmentChanges.isOngoing(partition);
    }

    private void replace(int node, PartitionImage partition, List<Integer> target) {
        int place = target.indexOf(node);
        List<Integer> others = new ArrayList<>(target);
        others.remove(place);
        Successors plan = successors();
        Comparator<Integer> chosenFirst = Comparator.comparing(it -> !plan.isChosen(partition.index(), node, it));
        OptionalInt taker =
                nodes.taker(others, nodes.bytes(topic, partition.index()), chosenFirst.thenComparing(byLoad()));
        if (taker.isPresent()) {
            move(partition.index(), place, taker.getAsInt());
        } else if (!others.containsAll(nodes.takers())) {
            blocked = true;
        } else if (nodes.isLeaving(node)
                && others.containsAll(nodes.away())
                && others.stream().anyMatch(partition.isr()::contains)) {
            remove(target, node);
            shrunk = true;
        }
    }

    private Successors successors() {
        if (successors == null) {
            successors = new Successors(topic, nodes, targets, replicas);
        }
        return successors;
    }

    /** Adds all missing replicas in one reassignment, as far as there are nodes for them. */
    private void add(int missing, int partition, List<Integer> target) {
        if (missing <= 0) {
            return;
        }
        List<Integer> beside = new ArrayList<>(target);
        for (int i = 0; i < missing; i++) {
            taker(beside, partition).ifPresentOrElse(beside::add, () -> blocked |= !beside.containsAll(nodes.takers()));
        }
        List<Integer> added = beside.subList(target.size(), beside.size());
        added.forEach(taker -> count(partition, PartitionImage.NO_LEADER, taker));
        target.addAll(added);
    }

    /**
     * Removes the replica on the fullest node, but never the last in-sync one. Returns false if none can be removed.
     */
    private boolean removeOne(PartitionImage partition, List<Integer> target) {
        Optional<Integer> fullest = target.stream()
                .filter(node -> target.stream()
                        .anyMatch(
                                other -> !other.equals(node) && partition.isr().contains(other)))
                .max(byLoad());
        fullest.ifPresent(node -> remove(target, node));
        return fullest.isPresent();
    }

    private OptionalInt taker(List<Integer> beside, int partition) {
        return nodes.taker(beside, nodes.bytes(topic, partition), byLoad());
    }

    private Comparator<Integer> byLoad() {
        return Comparator.comparing(this::load);
    }

    private Load load(int node) {
        return new Load(replicas(node), nodes.replicas(node), node);
    }

    private boolean fill(int taker, Candidates candidates) {
        Load own = load(taker);
        List<Load> fuller = new ArrayList<>();
        for (int node : replicas.keySet()) {
            Load load = load(node);
            if (load.isRelievedBy(own) && nodes.takers().contains(node)) {
                fuller.add(load);
            }
        }
        // Look for the fullest node in each iteration instead of sorting the list, because the first node nearly always
        // has a replica that can move.
        while (!fuller.isEmpty()) {
            Load fullest = Collections.max(fuller);
            int giver = fullest.node();
            Optional<Integer> movable = movable(giver, taker, candidates);
            if (movable.isPresent()) {
                int partition = movable.get();
                candidates.count(partition, -1);
                move(partition, targets.get(partition).indexOf(giver), taker);
                candidates.count(partition, 1);
                return true;
            }
            fuller.remove(fullest);
        }
        return false;
    }

    /**
     * Returns a partition that can move from {@code giver} to {@code taker}. If the taker is the preferred leader of
     * too few partitions, it picks one whose preferred leader is the giver.
     */
    private Optional<Integer> movable(int giver, int taker, Candidates candidates) {
        boolean leads = preferred(giver) - preferred(taker) >= 2;
        IntPredicate isMovable = index -> {
            PartitionImage partition = topic.partitions().get(index);
            List<Integer> target = targets.get(index);
            return target.contains(giver)
                    && !target.contains(taker)
                    && isSettled(partition)
                    && nodes.fits(taker, nodes.bytes(topic, index))
                    && keepsRacks(target, giver, taker);
        };
        return candidates
                .best(giver, taker, leads, isMovable)
                .or(() -> candidates.best(giver, taker, !leads, isMovable));
    }

    private boolean keepsRacks(List<Integer> target, int giver, int taker) {
        if (nodes.rack(giver).equals(nodes.rack(taker))) {
            return true;
        }
        if (leaderRacks.rank(giver) < leaderRacks.names().size()
                && nodes.racks().countBeside(giver, target) == 1) {
            return false;
        }
        List<Integer> after = new ArrayList<>(target);
        after.set(after.indexOf(giver), taker);
        Racks racks = nodes.racks();
        return nodes.racks(after).size() >= nodes.racks(target).size()
                && (!racks.areReplicasAtRisk(after) || racks.maxInOneRack(after) <= racks.maxInOneRack(target));
    }

    private void move(int partition, int place, int taker) {
        int giver = targets.get(partition).set(place, taker);
        count(partition, giver, taker);
        if (place == 0) {
            prefer(giver, taker);
        }
    }

    private void remove(List<Integer> target, int node) {
        int first = target.getFirst();
        target.remove((Integer) node);
        replicas.merge(node, -1, Integer::sum);
        if (first == node) {
            prefer(node, target.getFirst());
        }
    }

    private void count(int partition, int from, int to) {
        replicas.merge(from, -1, Integer::sum);
        replicas.merge(to, 1, Integer::sum);
        nodes.planned(topic, partition, from, to);
    }

    private void prefer(int before, int now) {
        preferred.merge(before, -1, Integer::sum);
        preferred.merge(now, 1, Integer::sum);
    }

    private int replicas(int node) {
        return replicas.getOrDefault(node, 0);
    }

    private int preferred(int node) {
        return preferred.getOrDefault(node, 0);
    }
}
