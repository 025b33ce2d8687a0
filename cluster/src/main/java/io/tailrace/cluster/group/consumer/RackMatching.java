// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Divides items among takers with fixed quotas, so that each item stays in one of its racks where the quotas allow it.
 * Apart from that, takers keep what they had. For a given number of racks it takes linear time, and its own result is a fixed point.
 *
 * <p>A first round places items within their racks, and a second one places the rest anywhere.
 */
public final class RackMatching<T> {

    private static final String ANYWHERE = "";

    /**
     * @param rack empty if it is unknown
     * @param before the items that it had, which may include unknown ones
     * @param items receives the result
     */
    public record Taker<T>(String rack, int quota, Collection<T> before, Set<T> items) {

        public Taker(String rack, int quota, Collection<T> before) {
            this(rack, quota, before, new LinkedHashSet<>());
        }
    }

    private final List<Taker<T>> takers;
    private final Set<T> free;

    /** How many more takers may exceed their quota by one. */
    private int extras;

    private RackMatching(List<Taker<T>> takers, Collection<T> items) {
        this.takers = takers;
        this.free = new LinkedHashSet<>(items);
        this.extras = free.size() - takers.stream().mapToInt(Taker::quota).sum();
    }

    /** Fills the takers. Each gets its quota, or one more while the quotas do not cover all items. */
    public static <T> void divide(List<Taker<T>> takers, Collection<T> items, Function<T, Set<String>> racks) {
        RackMatching<T> matching = new RackMatching<>(takers, items);
        matching.round(Taker::rack, racks);
        Set<String> everywhere = Set.of(ANYWHERE);
        matching.round(taker -> ANYWHERE, item -> everywhere);
    }

    private void round(Function<Taker<T>, String> rackOf, Function<T, Set<String>> racks) {
        for (int extra = 0; extra <= 1; extra++) {
            for (Taker<T> taker : takers) {
                for (T item : taker.before) {
                    if (hasRoom(taker, extra)
                            && free.contains(item)
                            && racks.apply(item).contains(rackOf.apply(taker))) {
                        give(item, taker);
                    }
                }
            }
            new Offer(extra, rackOf, racks).run();
        }
    }

    /** Places the free items that fit into one of their racks, if necessary by passing other items on. */
    private final class Offer {

        private record Held<T>(T item, Taker<T> taker) {}

        private final int extra;
        private final Function<T, Set<String>> racks;
        private final Map<String, Deque<Taker<T>>> open = new HashMap<>();

        /** By the rack in which they are, and by another of their racks: the items that could move. Some may be gone. */
        private final Map<String, Map<String, Deque<Held<T>>>> movable = new HashMap<>();

        /** The racks from which no chain of moves leads to a taker with room. */
        private final Set<String> full = new HashSet<>();

        Offer(int extra, Function<Taker<T>, String> rackOf, Function<T, Set<String>> racks) {
            this.extra = extra;
            this.racks = racks;
            takers.forEach(taker -> open.computeIfAbsent(rackOf.apply(taker), rack -> new ArrayDeque<>())
                    .add(taker));
        }

        void run() {
            for (T item : unclaimedFirst()) {
                racks.apply(item).stream()
                        .map(this::nextWithRoom)
                        .flatMap(Optional::stream)
                        .findFirst()
                        .ifPresent(taker -> give(item, taker));
            }
            if (free.isEmpty() || takers.stream().noneMatch(taker -> hasRoom(taker, extra))) {
                return;
            }
            takers.forEach(taker -> taker.items.forEach(item -> index(item, taker)));
            for (T item : unclaimedFirst()) {
                Set<String> seen = new HashSet<>();
                for (String rack : racks.apply(item)) {
                    if (free.contains(item)) {
                        makeRoom(rack, seen).ifPresent(taker -> place(item, taker));
                    }
                }
                if (free.contains(item)) {
                    full.addAll(seen);
                }
            }
        }

        /** Takes turns among the takers of a rack, which spreads each topic. */
        private Optional<Taker<T>> nextWithRoom(String rack) {
            Deque<Taker<T>> queue = open.get(rack);
            while (queue != null && !queue.isEmpty()) {
                Taker<T> taker = queue.removeFirst();
                if (hasRoom(taker, extra)) {
                    queue.add(taker);
                    return Optional.of(taker);
                }
            }
            return Optional.empty();
        }

        /** Searches for an augmenting path through the racks. Returns a taker of this rack that then has room. */
        private Optional<Taker<T>> makeRoom(String rack, Set<String> seen) {
            if (full.contains(rack) || !seen.add(rack)) {
                return Optional.empty();
            }
            Optional<Taker<T>> direct = nextWithRoom(rack);
            if (direct.isPresent()) {
                return direct;
            }
            for (Map.Entry<String, Deque<Held<T>>> to :
                    movable.getOrDefault(rack, Map.of()).entrySet()) {
                Deque<Held<T>> held = to.getValue();
                while (!held.isEmpty() && !held.getLast().taker.items.contains(held.getLast().item)) {
                    held.removeLast();
                }
                Optional<Taker<T>> other = held.isEmpty() ? Optional.empty() : makeRoom(to.getKey(), seen);
                if (other.isPresent()) {
                    Held<T> moved = held.removeLast();
                    moved.taker.items.remove(moved.item);
                    extras += moved.taker.items.size() == moved.taker.quota ? 1 : 0;
                    place(moved.item, other.get());
                    return Optional.of(moved.taker);
                }
            }
            return Optional.empty();
        }

        private void place(T item, Taker<T> taker) {
            give(item, taker);
            index(item, taker);
        }

        private void index(T item, Taker<T> taker) {
            for (String other : racks.apply(item)) {
                if (!other.equals(taker.rack)) {
                    movable.computeIfAbsent(taker.rack, rack -> new TreeMap<>())
                            .computeIfAbsent(other, rack -> new ArrayDeque<>())
                            .add(new Held<>(item, taker));
                }
            }
        }
    }

    /** Returns the free items. Those that their former takers could still keep come last, so that few move. */
    private List<T> unclaimedFirst() {
        Set<T> claimed = new HashSet<>();
        for (Taker<T> taker : takers) {
            int room = taker.quota + Math.min(1, extras) - taker.items.size();
            taker.before.stream()
                    .filter(free::contains)
                    .limit(Math.max(0, room))
                    .forEach(claimed::add);
        }
        List<T> ordered = new ArrayList<>(free.size());
        free.stream().filter(item -> !claimed.contains(item)).forEach(ordered::add);
        free.stream().filter(claimed::contains).forEach(ordered::add);
        return ordered;
    }

    private boolean hasRoom(Taker<T> taker, int extra) {
        return extra == 0 ? taker.items.size() < taker.quota : extras > 0 && taker.items.size() == taker.quota;
    }

    private void give(T item, Taker<T> taker) {
        extras -= taker.items.size() == taker.quota ? 1 : 0;
        taker.items.add(item);
        free.remove(item);
    }
}
