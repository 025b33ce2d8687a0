// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The members of all presence rooms, and the nodes to which they are connected. A client that reconnects to another
 * node is briefly at both, so it does not leave its room.
 *
 * <p>Pure; not thread-safe.
 */
final class Attendance {

    private final Map<String, Seat> seats = new HashMap<>();
    private final Map<Room, Map<String, Seat>> rooms = new HashMap<>();
    private final Map<Integer, Set<String>> atNode = new HashMap<>();
    private final Set<Room> changed = new LinkedHashSet<>();
    private long heapBytes;

    private static final class Seat {
        private Member member;
        private final Set<Integer> nodes = new HashSet<>(2);

        Seat(Member member) {
            this.member = member;
        }
    }

    /** Adds a member at a node. A known member keeps its place and arrival time, and gets the new data. */
    void add(int node, Member member) {
        Seat seat = seats.get(member.id());
        if (seat == null) {
            seat = new Seat(member);
            seats.put(member.id(), seat);
            rooms.computeIfAbsent(member.room(), room -> new LinkedHashMap<>()).put(member.id(), seat);
            rooms.computeIfAbsent(member.room().whole(), room -> new LinkedHashMap<>())
                    .put(member.id(), seat);
            heapBytes += member.heapBytes();
            change(member.room());
        } else {
            Member same = member.since(Math.min(member.sinceMs(), seat.member.sinceMs()));
            if (!same.equals(seat.member)) {
                heapBytes += same.heapBytes() - seat.member.heapBytes();
                seat.member = same;
                change(same.room());
            }
        }
        seat.nodes.add(node);
        atNode.computeIfAbsent(node, it -> new LinkedHashSet<>()).add(member.id());
    }

    /** Removes a member from a node. It leaves its room if it is at no other node. */
    void remove(int node, String id) {
        Set<String> here = atNode.get(node);
        Seat seat = seats.get(id);
        if (here == null || seat == null || !here.remove(id)) {
            return;
        }
        if (here.isEmpty()) {
            atNode.remove(node);
        }
        seat.nodes.remove(node);
        if (seat.nodes.isEmpty()) {
            seats.remove(id);
            heapBytes -= seat.member.heapBytes();
            leave(seat.member.room(), id);
            leave(seat.member.room().whole(), id);
            change(seat.member.room());
        }
    }

    private void leave(Room room, String id) {
        Map<String, Seat> members = rooms.get(room);
        if (members != null && members.remove(id) != null && members.isEmpty()) {
            rooms.remove(room);
        }
    }

    private void change(Room room) {
        changed.add(room);
        changed.add(room.whole());
    }

    /** The ids of the members at a node. */
    Set<String> at(int node) {
        return Set.copyOf(atNode.getOrDefault(node, Set.of()));
    }

    /** Nodes with members. */
    Set<Integer> nodes() {
        return Set.copyOf(atNode.keySet());
    }

    @Nullable
    Member find(String id) {
        Seat seat = seats.get(id);
        return seat == null ? null : seat.member;
    }

    /** Returns the rooms that have changed since the last call. */
    List<Room> takeChanged() {
        List<Room> taken = List.copyOf(changed);
        changed.clear();
        return taken;
    }

    /** @param most the maximum number of members in the list */
    MemberList list(Room room, int most) {
        Map<String, Seat> members = rooms.getOrDefault(room, Map.of());
        List<Member> first = new ArrayList<>(Math.min(most, members.size()));
        for (Iterator<Seat> all = members.values().iterator(); all.hasNext() && first.size() < most; ) {
            first.add(all.next().member);
        }
        return first.isEmpty() ? MemberList.EMPTY : new MemberList(first, members.size() - first.size());
    }

    boolean isEmpty() {
        return seats.isEmpty();
    }

    /** Returns the estimated heap of all members. */
    long heapBytes() {
        return heapBytes;
    }
}
