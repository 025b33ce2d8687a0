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
import java.util.Set;
import java.util.function.Function;

/**
 * Divides items among takers with fixed quotas, so that each item stays in one of its racks where the quotas allow it.
 * Apart from that, takers keep what they had. It takes linear time, and its own result is a fixed point.
 *
 * <p>A first round places items within their racks, and a second one places the rest anywhere. If each item has one
 * rack, no division has more local items. If items have some racks but not all, the result is only greedy.
 */
public final class RackMatching<T> {

    private static final String ANYWHERE = "";

    /**
     * @param rack empty if it is unknown
     * @param before the items that it had, which may include unknown ones
     * @param items receives the result
     */
    public record Taker<T>(String rack, int quota, Collection<T> before, List<T> items) {

        public Taker(String rack, int quota, Collection<T> before) {
            this(rack, quota, before, new ArrayList<>());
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
            offer(extra, rackOf, racks);
        }
    }

    /** Gives each free item to the next taker in that of its racks which has the most room. */
    private void offer(int extra, Function<Taker<T>, String> rackOf, Function<T, Set<String>> racks) {
        Map<String, Deque<Taker<T>>> open = new HashMap<>();
        Map<String, Integer> room = new HashMap<>();
        for (Taker<T> taker : takers) {
            if (hasRoom(taker, extra)) {
                open.computeIfAbsent(rackOf.apply(taker), rack -> new ArrayDeque<>())
                        .add(taker);
                room.merge(rackOf.apply(taker), taker.quota + extra - taker.items.size(), Integer::sum);
            }
        }
        for (T item : unclaimedFirst()) {
            String best = null;
            for (String rack : racks.apply(item)) {
                if (room.getOrDefault(rack, 0) > (best == null ? 0 : room.getOrDefault(best, 0))) {
                    best = rack;
                }
            }
            Deque<Taker<T>> queue = best == null ? null : open.get(best);
            if (queue != null && hasRoom(queue.getFirst(), extra)) {
                Taker<T> taker = queue.removeFirst();
                give(item, taker);
                room.merge(best, -1, Integer::sum);
                if (hasRoom(taker, extra)) {
                    queue.add(taker);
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
