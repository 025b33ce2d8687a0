// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Combines the nodes' parts of a room into its list. */
final class ListMerge {

    private final Map<Integer, Collection<Seat>> parts = new HashMap<>();
    private final Map<String, Seat> merged = new HashMap<>();
    private int counted;
    private boolean isTruncated;

    void add(int node, Collection<Seat> first, int count) {
        parts.put(node, first);
        first.forEach(seat -> merged.merge(seat.id(), seat, Seat::merge));
        counted += count;
        isTruncated |= count > first.size() || first.size() >= MemberList.LISTED;
    }

    /** Returns the list. If a part is truncated, a member that is connected to two nodes counts twice. */
    MemberList list() {
        List<Member> first = merged.values().stream()
                .sorted(Seat.ORDER)
                .limit(MemberList.LISTED)
                .map(Seat::member)
                .toList();
        int total = isTruncated ? Math.max(counted, merged.size()) : merged.size();
        return total == 0 ? MemberList.EMPTY : new MemberList(first, total - first.size());
    }

    /** Passes on each node that does not know the earlier place of one of its members, with that place. */
    void forEachMisplaced(BiConsumer<Integer, RoomEntry.Place> out) {
        parts.forEach((node, seats) -> {
            for (Seat seat : seats) {
                Seat earliest = merged.getOrDefault(seat.id(), seat);
                if (earliest.arrival() < seat.arrival()) {
                    out.accept(node, RoomEntry.Place.of(earliest, false));
                }
            }
        });
    }
}
