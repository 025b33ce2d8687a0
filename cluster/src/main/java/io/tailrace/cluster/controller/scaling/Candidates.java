// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Chooses which partitions of a topic move to the nodes that join the cluster. The partitions of each source node are
 * scanned only once for each destination node, so the cost is linear in the topic's size rather than quadratic.
 */
final class Candidates {

    /**
     * The number of movable partitions that are compared when one is chosen for a joining node. It bounds the cost of
     * each choice.
     */
    private static final int WINDOW_SIZE = 50;

    /**
     * Selects the partitions that have a replica on {@code node}: those of which it is the preferred leader if
     * {@code leads} is true, and otherwise the rest.
     */
    private record Source(int node, boolean leads) {}

    private record Route(Source source, int taker) {}

    private record Window(List<Integer> partitions, Iterator<Integer> rest) {}

    private final List<List<Integer>> targets;
    private final Map<Source, List<Integer>> partitions = new HashMap<>();
    private final Map<Route, Window> windows = new HashMap<>();

    /** For each pair of nodes, the number of partitions with a replica on both. */
    private final Map<Integer, Map<Integer, Integer>> shared = new HashMap<>();

    /**
     * @param targets the planned replicas of each partition. When the caller changes an entry, it must call
     *     {@link #count} with -1 before the change and with 1 after it
     */
    Candidates(List<List<Integer>> targets) {
        this.targets = targets;
        for (int partition = 0; partition < targets.size(); partition++) {
            List<Integer> target = targets.get(partition);
            for (int node : target) {
                partitions
                        .computeIfAbsent(new Source(node, node == target.getFirst()), first -> new ArrayList<>())
                        .add(partition);
            }
            count(partition, 1);
        }
    }

    /**
     * Updates the counts of partitions that each pair of nodes has in common: adds this partition if {@code change} is
     * 1, and removes it if {@code change} is -1.
     */
    void count(int partition, int change) {
        List<Integer> target = targets.get(partition);
        for (int node : target) {
            Map<Integer, Integer> counts = sharedWith(node);
            target.forEach(other -> counts.merge(other, change, Integer::sum));
        }
    }

    /**
     * Returns the best partition whose replica can move from node {@code giver} to node {@code taker}. That is the
     * partition whose other replicas are on nodes that have the fewest partitions in common with the taker. Otherwise
     * nodes that join together would get the same partitions, and could not take over each other's replicas when one of
     * them leaves.
     *
     * @param leads true to choose among the partitions whose preferred leader is the giver, false to choose among the
     *     others
     * @param isMovable once false for a partition, it must stay false
     */
    Optional<Integer> best(int giver, int taker, boolean leads, IntPredicate isMovable) {
        Window window = windows.computeIfAbsent(
                new Route(new Source(giver, leads), taker),
                route -> new Window(
                        new ArrayList<>(),
                        partitions.getOrDefault(route.source(), List.of()).iterator()));
        window.partitions().removeIf(it -> !isMovable.test(it));
        while (window.partitions().size() < WINDOW_SIZE && window.rest().hasNext()) {
            int partition = window.rest().next();
            if (isMovable.test(partition)) {
                window.partitions().add(partition);
            }
        }
        Map<Integer, Integer> counts = sharedWith(taker);
        return window.partitions().stream().min(Comparator.comparingInt(it -> sum(counts, targets.get(it))));
    }

    private static int sum(Map<Integer, Integer> counts, List<Integer> nodes) {
        int sum = 0;
        for (Integer node : nodes) {
            sum += counts.getOrDefault(node, 0);
        }
        return sum;
    }

    private Map<Integer, Integer> sharedWith(int node) {
        return shared.computeIfAbsent(node, first -> new HashMap<>());
    }
}
