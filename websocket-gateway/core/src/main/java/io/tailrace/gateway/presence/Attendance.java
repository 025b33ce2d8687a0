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
 * Tracks which subscribers of nodes before 0.6.0 are present in each room (a topic, or one key of it), and to which nodes they are connected.
 * A client that reconnects to another node is briefly listed at both, so it never appears to leave.
 *
 * <p>It does no I/O, and is not thread-safe.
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

    /**
     * Records that a member is connected to a node. If the member is already known, it keeps its position in the list
     * and its arrival time, and only its data is updated.
     */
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

    /**
     * Records that a member has disconnected from a node. It leaves its room unless it is also connected to another
     * node.
     */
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

    /** Returns the ids of the members that are connected to a node. */
    Set<String> at(int node) {
        return Set.copyOf(atNode.getOrDefault(node, Set.of()));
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

    /**
     * Returns the members of a room, in order of arrival.
     *
     * @param most the maximum number of members in the list
     */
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
