// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The rooms that this node watches, with the first members and the count of each other node. The first members of a
 * room are among those, so a room takes bounded memory however large it is. It does no I/O.
 */
final class RoomViews {

    private static final int VIEW_BYTES = 700;
    private static final int PART_BYTES = 250;

    /** One watched room. */
    static final class View {
        final Room room;
        final String id;
        final Map<Integer, Part> parts = new HashMap<>(2);
        private final long number;
        private Detail detail = Detail.NONE;
        private long announcement;

        private View(Room room, String id, long number) {
            this.room = room;
            this.id = id;
            this.number = number;
        }

        Detail detail() {
            return detail;
        }
    }

    /** What one other node has sent of a room. */
    static final class Part {
        final Map<String, Seat> seats = new HashMap<>(2);
        int count;

        /** The members that the current session has not repeated; null if none is expected. */
        private @Nullable Set<String> stale;

        /** True while the node sends the room's changes. */
        private boolean isFed;
    }

    private final Announcements announcements;
    private final LongPredicate fits;
    private final Map<String, View> views = new HashMap<>();

    /** The views that wait for other nodes, in the order of their announcements, with the start of their wait. */
    private final SequencedMap<View, Long> pending = new LinkedHashMap<>();

    private final SequencedSet<View> changed = new LinkedHashSet<>();
    private long heapBytes;

    /** @param fits returns true if the views may grow beyond the given size */
    RoomViews(Announcements announcements, LongPredicate fits) {
        this.announcements = announcements;
        this.fits = fits;
    }

    /**
     * Sets how much of a room this node needs. More is announced to all nodes. Less concerns only those that send the
     * room, which this method returns.
     */
    Set<Integer> watch(Room room, String id, Detail detail, long nowMs) {
        View view = views.get(id);
        if (view == null) {
            view = new View(room, id, announcements.last() + 1);
            views.put(id, view);
            heapBytes += VIEW_BYTES + room.keyBytes();
        }
        boolean isMore = !view.detail.includes(detail);
        view.detail = detail;
        if (isMore) {
            announcements.remove(view.announcement);
            view.announcement = announcements.add(interest(id));
            pending.putLast(view, pending.getOrDefault(view, nowMs));
            return Set.of();
        }
        if (detail == Detail.NONE) {
            close(view);
        } else {
            announcements.replace(view.announcement, interest(id));
        }
        return view.parts.keySet();
    }

    private void close(View view) {
        views.remove(view.id);
        pending.remove(view);
        changed.remove(view);
        announcements.remove(view.announcement);
        heapBytes -= VIEW_BYTES + view.room.keyBytes();
        for (Part part : view.parts.values()) {
            heapBytes -= PART_BYTES;
            part.seats.values().forEach(this::release);
        }
    }

    RoomEntry.Watch interest(String room) {
        View view = views.get(room);
        return view == null
                ? new RoomEntry.Watch(room, 0, Detail.NONE)
                : new RoomEntry.Watch(view.id, view.number, view.detail);
    }

    /** Applies a change, unless it is for an earlier view. Returns false if there is no memory for a member. */
    boolean apply(int node, RoomEntry.Change change) {
        View view = views.get(change.room());
        if (view == null || view.number != change.view()) {
            return true;
        }
        Part part = view.parts.get(node);
        if (part == null) {
            part = new Part();
            view.parts.put(node, part);
            heapBytes += PART_BYTES;
        }
        part.isFed = true;
        changed.add(view);
        switch (change) {
            case RoomEntry.Put it -> {
                return put(part, it.seat());
            }
            case RoomEntry.Remove it -> release(part.seats.remove(it.member()));
            case RoomEntry.Count it -> {
                part.count = it.members();
                part.isFed = it.detail() != Detail.NONE;
                removeIfUnused(view, node, part);
            }
        }
        return true;
    }

    private boolean put(Part part, Seat seat) {
        if (part.stale != null) {
            part.stale.remove(seat.id());
        }
        Seat old = part.seats.get(seat.id());
        int growth = seat.member().heapBytes() - (old == null ? 0 : old.member().heapBytes());
        if (growth > 0 && !hasMemory()) {
            return false;
        }
        part.seats.put(seat.id(), seat);
        heapBytes += growth;
        return true;
    }

    private void release(@Nullable Seat seat) {
        heapBytes -= seat == null ? 0 : seat.member().heapBytes();
    }

    private void removeIfUnused(View view, int node, Part part) {
        if (!part.isFed && part.seats.isEmpty()) {
            view.parts.remove(node);
            heapBytes -= PART_BYTES;
        }
    }

    /** Marks all that a node has sent for {@link #removeStale}, unless it is sent again. Returns false if there is nothing. */
    boolean markStale(int node) {
        boolean hasAny = false;
        for (View view : views.values()) {
            Part part = view.parts.get(node);
            if (part != null) {
                part.stale = new HashSet<>(part.seats.keySet());
                part.isFed = false;
                hasAny = true;
            }
        }
        return hasAny;
    }

    void removeStale(int node) {
        for (View view : views.values()) {
            Part part = view.parts.get(node);
            if (part != null && part.stale != null) {
                part.stale.forEach(member -> release(part.seats.remove(member)));
                part.stale = null;
                removeIfUnused(view, node, part);
                changed.add(view);
            }
        }
    }

    void markChanged(String room) {
        View view = views.get(room);
        if (view != null) {
            changed.add(view);
        }
    }

    /**
     * Passes on the rooms that have changed, or have become complete.
     *
     * @param isAwaited returns true while a response to an announcement is expected
     * @param overdueMs a view that has waited since this time waits no longer
     */
    void report(LongPredicate isAwaited, long overdueMs, Consumer<Room> out) {
        while (!pending.isEmpty()
                && (pending.firstEntry().getValue() <= overdueMs
                        || !isAwaited.test(pending.firstEntry().getKey().announcement))) {
            changed.add(pending.pollFirstEntry().getKey());
        }
        while (!changed.isEmpty()) {
            out.accept(changed.removeFirst().room);
        }
    }

    boolean isComplete(String room) {
        View view = views.get(room);
        return view != null && !pending.containsKey(view);
    }

    @Nullable
    View find(String room) {
        return views.get(room);
    }

    boolean hasMemory() {
        return fits.test(heapBytes);
    }

    int size() {
        return views.size();
    }

    long heapBytes() {
        return heapBytes;
    }
}
