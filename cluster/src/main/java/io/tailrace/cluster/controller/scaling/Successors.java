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
 * Chooses the next node for each replica of a topic that is on a leaving or lost node.
 *
 * <p>Only some of these replicas move at a time, but all are planned together. Otherwise the last ones could find the emptiest node
 * among the replicas of their own partition, and the nodes would stay unequal.
 */
final class Successors {

    /** The replica of a partition on a node that leaves or is lost. */
    private record Replica(int partition, int node) {}

    private final TopicImage topic;
    private final ScalingNodes nodes;
    private final Map<Replica, Integer> chosen = new HashMap<>();

    /** The replicas of the affected partitions, and of the topic on each node, after all moves. */
    private final Map<Integer, List<Integer>> placed = new HashMap<>();

    private final Map<Integer, Integer> counts;

    /**
     * @param targets by partition: its replicas when the running moves have ended
     * @param counts by node: how many of these it has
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
