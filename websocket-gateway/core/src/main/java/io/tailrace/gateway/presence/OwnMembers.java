// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SequencedMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The members that are connected to this node, and the rooms that it therefore offers. It does no I/O. */
final class OwnMembers {

    /** How often a disconnected member is announced, because its client may reach another node only later. */
    private static final long ANNOUNCE_MS = Rooms.GRACE_MS / 4;

    /** How long a room stays offered after a signal, so that further signals need not wait for the other nodes. */
    private static final long SIGNALLED_MS = 10_000;

    private static final int MAX_SIGNALLED_ROOMS = 8_192;
    private static final int ROOM_BYTES = 400;

    /** A room in which this node has members or recent signals. */
    static final class OwnRoom {
        final String id;

        /** The number of the room's announcement. */
        final long offer;

        private final NavigableSet<Seat> seats = new TreeSet<>(Seat.ORDER);
        private @Nullable Map<String, Seat> first;
        private int count;

        private OwnRoom(String id, long offer) {
            this.id = id;
            this.offer = offer;
        }

        /** Returns the members that can be in the room's list, by id. The map is immutable. */
        Map<String, Seat> first() {
            if (first == null) {
                first = seats.stream()
                        .limit(MemberList.LISTED)
                        .collect(Collectors.toUnmodifiableMap(Seat::id, it -> it));
            }
            return first;
        }

        /** Returns the number of members, without those that another node counts by now. */
        int count() {
            return count;
        }
    }

    private static final class Own {
        private final List<OwnRoom> rooms;
        private Seat seat;
        private int subscriptions;
        private boolean hasMoved;

        Own(Seat seat, List<OwnRoom> rooms) {
            this.seat = seat;
            this.rooms = rooms;
        }
    }

    private record Absence(long endMs, long dueMs, long announcement) {}

    private final Announcements announcements;
    private final Consumer<String> onRoomChange;
    private final Map<String, Own> members = new HashMap<>();
    private final Map<String, OwnRoom> rooms = new HashMap<>();

    /** The members in their grace period, in the order in which they are due. */
    private final SequencedMap<Own, Absence> absent = new LinkedHashMap<>();

    /** The time of each room's last signal, oldest first. */
    private final SequencedMap<OwnRoom, Long> signalled = new LinkedHashMap<>();

    private long time;
    private long memberBytes;

    OwnMembers(Announcements announcements, Consumer<String> onRoomChange) {
        this.announcements = announcements;
        this.onRoomChange = onRoomChange;
    }

    /** Adds one subscription of a member. A known member keeps its place. */
    void enter(Member member) {
        time = Math.max(time + 1, Seat.timeOf(member.sinceMs()));
        Own own = members.get(member.id());
        if (own == null) {
            own = new Own(new Seat(member, time, time), offer(member.room()));
            members.put(member.id(), own);
            list(own);
            changed(own);
        } else {
            endAbsence(own);
            replace(own, own.seat.merge(new Seat(member, time, time)), false);
        }
        own.subscriptions++;
    }

    void update(Member member) {
        Own own = members.get(member.id());
        if (own != null) {
            time++;
            replace(own, own.seat.merge(new Seat(member, time, time)), own.hasMoved);
        }
    }

    /** Removes one subscription of a member. After the last, it leaves at once or after the grace period. */
    void leave(String id, boolean forGood, long nowMs) {
        Own own = members.get(id);
        if (own == null || --own.subscriptions > 0) {
            return;
        }
        if (forGood) {
            remove(own);
        } else {
            announce(own, nowMs + Rooms.GRACE_MS, nowMs);
        }
    }

    /** Gives a member the place that it had at another node. Returns true if this node now counts it instead. */
    boolean inherit(RoomEntry.Place place) {
        Own own = members.get(place.member());
        if (own == null) {
            return false;
        }
        if (place.arrival() < own.seat.arrival()) {
            replace(own, own.seat.arrivedAt(place.arrival(), place.sinceMs()), own.hasMoved);
        }
        if (!place.isDisconnected() || own.subscriptions == 0) {
            return false;
        }
        update(own.seat.member()); // the connected seat has the newest data, whatever the nodes' clocks say
        return true;
    }

    /** Stops counting a member. It stays listed, because a watcher may not have heard from its new node yet. */
    void moved(String id) {
        Own own = members.get(id);
        if (own != null && own.subscriptions == 0) {
            replace(own, own.seat, true);
        }
    }

    /** Offers the rooms that get a signal to this one, and returns them. */
    List<OwnRoom> signal(Room room, long nowMs) {
        List<OwnRoom> offered = offer(room);
        offered.forEach(it -> signalled.putLast(it, nowMs));
        while (signalled.size() > MAX_SIGNALLED_ROOMS) {
            withdrawIfUnused(signalled.pollFirstEntry().getKey());
        }
        return offered;
    }

    void tick(long nowMs) {
        while (!absent.isEmpty() && absent.firstEntry().getValue().dueMs <= nowMs) {
            Own own = absent.firstEntry().getKey();
            long endMs = absent.firstEntry().getValue().endMs;
            endAbsence(own);
            if (nowMs >= endMs) {
                remove(own);
            } else {
                announce(own, endMs, nowMs);
            }
        }
        while (!signalled.isEmpty() && nowMs - signalled.firstEntry().getValue() >= SIGNALLED_MS) {
            withdrawIfUnused(signalled.pollFirstEntry().getKey());
        }
    }

    private void announce(Own own, long endMs, long nowMs) {
        long number = own.hasMoved ? 0 : announcements.add(RoomEntry.Place.of(own.seat, true));
        absent.putLast(own, new Absence(endMs, nowMs + ANNOUNCE_MS, number));
    }

    private void endAbsence(Own own) {
        Absence absence = absent.remove(own);
        if (absence != null) {
            announcements.remove(absence.announcement);
        }
    }

    private List<OwnRoom> offer(Room room) {
        OwnRoom whole = offer(room.whole().id());
        return room.key() == null ? List.of(whole) : List.of(offer(room.id()), whole);
    }

    private OwnRoom offer(String room) {
        return rooms.computeIfAbsent(room, id -> new OwnRoom(id, announcements.add(new RoomEntry.Offer(id))));
    }

    private void withdrawIfUnused(OwnRoom room) {
        if (room.seats.isEmpty() && !signalled.containsKey(room)) {
            rooms.remove(room.id);
            announcements.remove(room.offer);
            onRoomChange.accept(room.id);
        }
    }

    private void replace(Own own, Seat seat, boolean hasMoved) {
        unlist(own);
        own.seat = seat;
        own.hasMoved = hasMoved;
        list(own);
        changed(own);
    }

    private void remove(Own own) {
        members.remove(own.seat.id());
        unlist(own);
        changed(own);
        own.rooms.forEach(this::withdrawIfUnused);
    }

    private void list(Own own) {
        memberBytes += own.seat.member().heapBytes();
        for (OwnRoom room : own.rooms) {
            room.seats.add(own.seat);
            room.count += own.hasMoved ? 0 : 1;
        }
    }

    private void unlist(Own own) {
        memberBytes -= own.seat.member().heapBytes();
        for (OwnRoom room : own.rooms) {
            room.seats.remove(own.seat);
            room.count -= own.hasMoved ? 0 : 1;
        }
    }

    private void changed(Own own) {
        for (OwnRoom room : own.rooms) {
            room.first = null;
            onRoomChange.accept(room.id);
        }
    }

    @Nullable
    OwnRoom room(String id) {
        return rooms.get(id);
    }

    /** Returns the time of the logical clock. */
    long time() {
        return time;
    }

    /** Advances the logical clock to that of another node. */
    void observe(long otherTime) {
        time = Math.max(time, otherTime);
    }

    long memberBytes() {
        return memberBytes;
    }

    long heapBytes() {
        return memberBytes + (long) ROOM_BYTES * rooms.size();
    }
}
