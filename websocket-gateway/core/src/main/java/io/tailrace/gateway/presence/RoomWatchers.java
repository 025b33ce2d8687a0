// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The watchers of presence lists on all event loops of this node. Belongs to the event loop of {@link Presence}. */
final class RoomWatchers {

    /**
     * How long changes of a presence list are collected before its watchers are notified. Rooms with many watchers use
     * the longer delay below.
     */
    private static final long PACE_MS = 100;

    private static final long SLOW_PACE_MS = 1_000;
    private static final int MANY_WATCHERS = 100;

    /** The number of watchers that are notified before other tasks of the event loop may run. */
    private static final int AT_ONCE = 128;

    /** A consumer of a room's lists, which is called on its own event loop. */
    record Watcher(Context loop, Detail detail, Consumer<MemberList> consumer) {}

    private static final class Watched {
        private final Set<Watcher> watchers = new HashSet<>(2);

        /** The watchers that wait for their first list. */
        private final Set<Watcher> waiting = new HashSet<>(2);

        private final NavigableMap<Detail, Integer> needs = new TreeMap<>();
        private @Nullable MemberList list;
        private boolean isDue;

        private Detail detail() {
            return needs.isEmpty() ? Detail.NONE : needs.lastKey();
        }
    }

    private final Vertx vertx;
    private final Rooms rooms;
    private final Map<Room, Watched> watched = new HashMap<>();

    /** The rooms whose waiting watchers may be able to get their first list. */
    private final SequencedSet<Room> starting = new LinkedHashSet<>();

    RoomWatchers(Vertx vertx, Rooms rooms) {
        this.vertx = vertx;
        this.rooms = rooms;
    }

    void add(Room room, Watcher watcher) {
        need(room, watcher.detail, 1).waiting.add(watcher);
        starting.add(room);
    }

    void remove(Room room, Watcher watcher) {
        Watched it = watched.get(room);
        if (it != null && (it.watchers.remove(watcher) || it.waiting.remove(watcher))) {
            release(room, watcher.detail);
        }
    }

    /** Keeps a room watched until {@link #release}. */
    void retain(Room room, Detail detail) {
        need(room, detail, 1);
    }

    void release(Room room, Detail detail) {
        need(room, detail, -1);
    }

    private Watched need(Room room, Detail detail, int change) {
        Watched it = watched.computeIfAbsent(room, first -> new Watched());
        Detail before = it.detail();
        it.needs.merge(detail, change, (count, more) -> count + more == 0 ? null : count + more);
        if (it.detail() != before) {
            rooms.watch(room, it.detail());
        }
        if (it.needs.isEmpty()) {
            watched.remove(room);
        }
        return it;
    }

    void onChange(Room room) {
        Watched it = watched.get(room);
        if (it == null) {
            return;
        }
        it.list = null;
        if (!it.waiting.isEmpty()) {
            starting.add(room);
        }
        if (!it.isDue && !it.watchers.isEmpty()) {
            it.isDue = true;
            vertx.setTimer(it.watchers.size() > MANY_WATCHERS ? SLOW_PACE_MS : PACE_MS, now -> {
                it.isDue = false;
                publish(room, it, it.watchers);
            });
        }
    }

    /** Gives new watchers their first list, if it is complete. It must follow {@link Rooms#flush}. */
    void flush() {
        while (!starting.isEmpty()) {
            Room room = starting.removeFirst();
            Watched it = watched.get(room);
            if (it != null && rooms.isComplete(room)) {
                publish(room, it, it.waiting);
                it.watchers.addAll(it.waiting);
                it.waiting.clear();
            }
        }
    }

    private void publish(Room room, Watched it, Set<Watcher> watchers) {
        if (!watchers.isEmpty()) {
            MemberList list = it.list == null ? rooms.list(room) : it.list;
            it.list = list;
            watchers.stream()
                    .collect(Collectors.groupingBy(Watcher::loop))
                    .forEach((loop, some) -> loop.runOnContext(there -> tell(loop, some, list)));
        }
    }

    private static void tell(Context loop, List<Watcher> watchers, MemberList list) {
        int some = Math.min(AT_ONCE, watchers.size());
        watchers.subList(0, some).forEach(watcher -> watcher.consumer.accept(list));
        if (some < watchers.size()) {
            loop.runOnContext(next -> tell(loop, watchers.subList(some, watchers.size()), list));
        }
    }
}
