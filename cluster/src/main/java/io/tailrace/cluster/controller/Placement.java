// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * Chooses the nodes for new partitions. Deterministic: equal nodes, topic and partitions give equal results.
 *
 * <p>Each replica goes to the node with the fewest replicas of this topic, in a rack that the partition does not use
 * yet if there is one. So nodes differ by at most one leader and, unless racks prevent it, two replicas of the topic.
 * Ties are broken by a circular order of the nodes in which neighbours are in different racks. Each topic starts at
 * another position, so that small topics do not pile up on the first node. The followers of a node's partitions are
 * spread, so that its failure loads all others equally.
 *
 * <p>If the topic has {@link LeaderRacks}, its first replicas go to these racks, in their order.
 *
 * <p>Fenced or leaving nodes are used last, and never lead. Disk usage is ignored.
 */
public final class Placement {

    private final List<BrokerImage> usable;
    private final List<BrokerImage> fenced;

    private Placement(List<BrokerImage> usable, List<BrokerImage> fenced) {
        this.usable = usable;
        this.fenced = fenced;
    }

    public static Placement among(Collection<BrokerImage> brokers) {
        return new Placement(
                interleaved(brokers.stream().filter(BrokerImage::active).toList()),
                interleaved(brokers.stream().filter(it -> !it.active()).toList()));
    }

    /** Returns the number of nodes that can hold replicas. */
    int nodeCount() {
        return usable.size() + fenced.size();
    }

    /** Returns true if any node may lead. */
    boolean hasLeaders() {
        return !usable.isEmpty();
    }

    /**
     * Returns the replicas of each new partition, leader first. Requires {@link #hasLeaders}.
     *
     * @param before the topic's existing partitions
     * @param replicationFactor at most {@link #nodeCount}
     */
    public List<List<Integer>> replicas(Uuid topicId, List<PartitionImage> before, int count, int replicationFactor) {
        return replicas(topicId, before, count, replicationFactor, List.of());
    }

    /** @param leaderRacks the racks of the first replicas; those without a usable node are skipped */
    List<List<Integer>> replicas(
            Uuid topicId, List<PartitionImage> before, int count, int replicationFactor, List<String> leaderRacks) {
        // For each of the first replicas, all racks but its own.
        List<Set<String>> excluded = new ArrayList<>();
        for (String wanted : leaderRacks) {
            Set<String> racks = usable.stream().map(Placement::rack).collect(Collectors.toSet());
            if (racks.remove(wanted)) {
                excluded.add(racks);
            }
        }
        long bits = topicId.getMostSignificantBits() ^ topicId.getLeastSignificantBits();
        int start = (int) Long.remainderUnsigned(bits ^ (bits >>> 32), usable.size());
        Shares leaders = new Shares(usable, start + before.size());
        Shares replicas = new Shares(usable, start);
        Shares others = new Shares(fenced, before.size());
        for (PartitionImage partition : before) {
            leaders.add(partition.replicas().getFirst());
            partition.replicas().forEach(replicas::add);
        }
        // Place the leaders of all partitions first. The followers are placed afterwards, and can then even out the
        // replica counts.
        List<List<Integer>> placed = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int leader = leaders.take(List.of(), excluded.isEmpty() ? Set.of() : excluded.getFirst());
            replicas.add(leader);
            placed.add(new ArrayList<>(List.of(leader)));
        }
        for (int i = 0; i < count; i++) {
            if ((before.size() + i) % usable.size() == 0) {
                // Shift the start of the search after each round through the nodes. Otherwise all partitions of one
                // leader would get the same followers.
                replicas.next++;
            }
            List<Integer> chosen = placed.get(i);
            Set<String> taken = new HashSet<>(Set.of(replicas.rack(chosen.getFirst())));
            while (chosen.size() < replicationFactor) {
                Shares from = chosen.size() < usable.size() ? replicas : others;
                int follower = from.take(chosen, chosen.size() < excluded.size() ? excluded.get(chosen.size()) : taken);
                chosen.add(follower);
                taken.add(from.rack(follower));
            }
        }
        return placed;
    }

    /** Returns the node's rack. All nodes without one count as one rack. */
    private static String rack(BrokerImage broker) {
        return broker.rack().orElse("");
    }

    private static List<BrokerImage> interleaved(List<BrokerImage> brokers) {
        Map<String, List<BrokerImage>> byRack = new TreeMap<>();
        brokers.stream().sorted(Comparator.comparingInt(BrokerImage::id)).forEach(it -> byRack.computeIfAbsent(
                        rack(it), any -> new ArrayList<>())
                .add(it));
        Map<Integer, List<BrokerImage>> rounds = new LinkedHashMap<>();
        byRack.values().forEach(inRack -> {
            for (int i = 0; i < inRack.size(); i++) {
                rounds.computeIfAbsent(i, any -> new ArrayList<>()).add(inRack.get(i));
            }
        });
        return new TreeMap<>(rounds).values().stream().flatMap(List::stream).toList();
    }

    /** Counts the replicas, or the leaders, of one topic on each node. */
    private static final class Shares {

        private final List<BrokerImage> nodes;
        private final Map<Integer, Integer> places = new HashMap<>();
        private final int[] counts;
        private final int racks;

        /** The lowest number of this topic's replicas (or leaders) on any node, and how many nodes have that number. */
        private int minCount;

        private int nodesWithMinCount;

        /**
         * The index in {@code nodes} at which the next search starts. Among nodes with equal counts, the first one from
         * there is chosen.
         */
        private int next;

        Shares(List<BrokerImage> nodes, int next) {
            this.nodes = nodes;
            this.next = next;
            nodes.forEach(it -> places.put(it.id(), places.size()));
            counts = new int[nodes.size()];
            racks = (int) nodes.stream().map(Placement::rack).distinct().count();
            nodesWithMinCount = counts.length;
        }

        /** Increments a node's count. Ignores unknown nodes. */
        void add(int node) {
            Integer place = places.get(node);
            if (place != null && counts[place]++ == minCount && --nodesWithMinCount == 0) {
                minCount++;
                nodesWithMinCount =
                        (int) Arrays.stream(counts).filter(it -> it == minCount).count();
            }
        }

        String rack(int node) {
            return Placement.rack(nodes.get(Objects.requireNonNull(places.get(node))));
        }

        /**
         * Picks the node with the fewest replicas (or leaders) of this topic, and counts one more for it.
         *
         * @param beside the nodes to exclude; at least one other node must exist
         * @param taken the racks to avoid, unless all racks are taken
         */
        int take(List<Integer> beside, Set<String> taken) {
            int best = -1;
            boolean avoids = taken.size() < racks;
            for (int i = 0; i < counts.length && (best < 0 || counts[best] > minCount); i++) {
                int place = (next + i) % counts.length;
                if ((best < 0 || counts[place] < counts[best]) && isFree(nodes.get(place), beside, avoids, taken)) {
                    best = place;
                }
            }
            next = best + 1;
            int node = nodes.get(best).id();
            add(node);
            return node;
        }

        private static boolean isFree(BrokerImage node, List<Integer> beside, boolean avoids, Set<String> taken) {
            return beside.stream().noneMatch(it -> it == node.id())
                    && !(avoids && taken.contains(Placement.rack(node)));
        }
    }
}
