// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;

/**
 * Moves items, such as replicas or leaderships, between nodes until the nodes' counts are as equal as possible. Each
 * item can go only to certain nodes.
 *
 * <p>The fullest node may have no item that can go to the emptiest node. It then passes an item to a third node, which
 * passes one of its own items on.
 *
 * @param <T> the items
 */
final class Levelling<T> {

    /** Moves one item from one node to another. The implementation must update the item counts of both nodes. */
    interface Mover<T> {
        void move(T item, int from, int to);
    }

    private record Step<T>(T item, int from) {}

    private final Map<Integer, Set<T>> items = new HashMap<>();
    private final IntUnaryOperator count;
    private final Function<T, List<Integer>> choices;
    private final Mover<T> mover;

    /**
     * @param count returns a node's number of items, including those that cannot move
     * @param choices returns the nodes that an item may move to
     */
    Levelling(IntUnaryOperator count, Function<T, List<Integer>> choices, Mover<T> mover) {
        this.count = count;
        this.choices = choices;
        this.mover = mover;
    }

    /** Adds an item that may move from this node. */
    void add(T item, int node) {
        itemsOf(node).add(item);
    }

    /**
     * Moves items until the nodes' counts are as even as possible. The loop terminates, because each chain of moves
     * brings the counts of two nodes closer and leaves all others unchanged.
     */
    void level() {
        while (relieveOne()) {
            continue;
        }
    }

    private boolean relieveOne() {
        // The searches share this set. If a search from a fuller node has visited a node and failed, no sufficiently
        // empty node can be reached from there, so it is skipped.
        Set<Integer> seen = new HashSet<>();
        List<Integer> fullestFirst = items.keySet().stream()
                .sorted(Comparator.comparingInt(node -> -count.applyAsInt(node)))
                .toList();
        for (int node : fullestFirst) {
            if (seen.add(node) && relieve(node, seen)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Looks for the shortest chain of moves from node {@code full} to a node that has at least two items fewer, and
     * carries it out. Returns false if there is no such chain.
     */
    private boolean relieve(int full, Set<Integer> seen) {
        Map<Integer, Step<T>> reachedBy = new HashMap<>();
        Queue<Integer> next = new ArrayDeque<>(List.of(full));
        while (!next.isEmpty()) {
            int from = next.remove();
            for (T item : itemsOf(from)) {
                for (int to : choices.apply(item)) {
                    if (seen.add(to)) {
                        reachedBy.put(to, new Step<>(item, from));
                        if (count.applyAsInt(full) - count.applyAsInt(to) >= 2) {
                            moveAlong(reachedBy, to);
                            return true;
                        }
                        next.add(to);
                    }
                }
            }
        }
        return false;
    }

    private void moveAlong(Map<Integer, Step<T>> reachedBy, int last) {
        int to = last;
        for (Step<T> step = reachedBy.get(to); step != null; step = reachedBy.get(to)) {
            itemsOf(step.from).remove(step.item);
            add(step.item, to);
            mover.move(step.item, step.from, to);
            to = step.from;
        }
    }

    private Set<T> itemsOf(int node) {
        return items.computeIfAbsent(node, first -> new LinkedHashSet<>());
    }
}
