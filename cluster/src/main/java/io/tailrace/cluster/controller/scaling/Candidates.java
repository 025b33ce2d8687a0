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
 * Chooses the partitions of a topic that move to joining nodes. The giving node's partitions are scanned once for each
 * receiving node, so the cost grows with the topic's size and not with its square.
 */
final class Candidates {

    /** The number of partitions among which a joining node chooses. */
    private static final int WINDOW_SIZE = 50;

    /** The replicas on one node, split by whether they are the preferred leader. */
    private record Source(int node, boolean leads) {}

    private record Route(Source source, int taker) {}

    private record Window(List<Integer> partitions, Iterator<Integer> rest) {}

    private final List<List<Integer>> targets;
    private final Map<Source, List<Integer>> partitions = new HashMap<>();
    private final Map<Route, Window> windows = new HashMap<>();

    /** For each pair of nodes, the number of partitions with a replica on both. */
    private final Map<Integer, Map<Integer, Integer>> shared = new HashMap<>();

    /** @param targets by partition: its replicas; the caller changes them and calls {@link #count} before and after */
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

    /** Adds the replicas of a partition to the counts of shared partitions, or subtracts them. */
    void count(int partition, int change) {
        List<Integer> target = targets.get(partition);
        for (int node : target) {
            Map<Integer, Integer> counts = sharedWith(node);
            target.forEach(other -> counts.merge(other, change, Integer::sum));
        }
    }

    /**
     * Returns the best partition to move from {@code giver} to {@code taker}: the one whose other nodes share the
     * fewest partitions with the taker. Nodes that join together would otherwise get the same partitions, and could not
     * take over from each other when one of them leaves.
     *
     * @param leads whether the giver is the partition's preferred leader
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
