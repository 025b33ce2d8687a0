// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses a destination node for each replica of a topic that is on a leaving or lost node.
 *
 * <p>Only some of these replicas move at a time, but all are planned together. If they were planned one by one, the
 * emptiest node might already hold the partitions that come last, and the nodes would stay unbalanced.
 */
final class Successors {

    /** The replica of a partition on a node that leaves or is lost. */
    private record Replica(int partition, int node) {}

    private final TopicImage topic;
    private final ScalingNodes nodes;
    private final Map<Replica, Integer> chosen = new HashMap<>();

    /**
     * The planned replica list of each affected partition. {@code counts} has the planned number of the topic's
     * replicas on each node.
     */
    private final Map<Integer, List<Integer>> placed = new HashMap<>();

    private final Map<Integer, Integer> counts;

    /**
     * @param targets the replicas of each partition once the running reassignments have ended
     * @param counts the number of those replicas on each node
     */
    Successors(TopicImage topic, ScalingNodes nodes, List<List<Integer>> targets, Map<Integer, Integer> counts) {
        this.topic = topic;
        this.nodes = nodes;
        this.counts = new HashMap<>(counts);
        Levelling<Replica> levelling = new Levelling<>(this::count, this::choices, this::move);
        Comparator<Integer> byLoad =
                Comparator.<Integer>comparingInt(this::count).thenComparingInt(nodes::replicas);
        for (int partition = 0; partition < targets.size(); partition++) {
            List<Integer> target = targets.get(partition);
            for (int node : target) {
                if (nodes.isGone(node)) {
                    Replica replica = new Replica(partition, node);
                    placed.computeIfAbsent(partition, first -> new ArrayList<>(target));
                    nodes.taker(others(replica), bytes(replica), byLoad).ifPresent(taker -> {
                        move(replica, node, taker);
                        levelling.add(replica, taker);
                    });
                }
            }
        }
        levelling.level();
    }

    /** Returns true if the replica of the partition on {@code node} should move to {@code taker}. */
    boolean isChosen(int partition, int node, int taker) {
        return chosen.getOrDefault(new Replica(partition, node), node) == taker;
    }

    private List<Integer> choices(Replica replica) {
        List<Integer> others = others(replica);
        Set<String> used = nodes.racks(others);
        boolean hasOwnRack = nodes.racks(placed(replica)).size() > used.size();
        return nodes.takers().stream()
                .filter(node -> !others.contains(node) && nodes.fits(node, bytes(replica)))
                .filter(node -> !hasOwnRack || !used.contains(nodes.rack(node)))
                .toList();
    }

    private List<Integer> others(Replica replica) {
        List<Integer> others = new ArrayList<>(placed(replica));
        others.remove(chosen.getOrDefault(replica, replica.node()));
        return others;
    }

    private void move(Replica replica, int from, int to) {
        placed(replica).replaceAll(node -> node == from ? to : node);
        chosen.put(replica, to);
        counts.merge(from, -1, Integer::sum);
        counts.merge(to, 1, Integer::sum);
    }

    private List<Integer> placed(Replica replica) {
        return placed.getOrDefault(replica.partition(), List.of());
    }

    private long bytes(Replica replica) {
        return nodes.bytes(topic, replica.partition());
    }

    private int count(int node) {
        return counts.getOrDefault(node, 0);
    }
}
