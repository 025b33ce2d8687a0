// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The rooms of this node that one other node watches, and what it has got of each. Changes are computed when they can
 * be sent, so a slow node skips states, and none are queued for it.
 */
final class RoomFeeds {

    private static final int FEED_BYTES = 100;

    private static final class Feed {
        private final long view;
        private Detail detail = Detail.NONE;
        private Map<String, Seat> sent = Map.of();

        Feed(long view) {
            this.view = view;
        }
    }

    private final OwnMembers own;
    private final Map<String, Feed> feeds = new HashMap<>();

    RoomFeeds(OwnMembers own) {
        this.own = own;
    }

    /** Records what the node needs of a room. Returns true if it must be sent {@link #changes}. */
    boolean watch(RoomEntry.Watch watch) {
        if (watch.detail() == Detail.NONE) {
            feeds.remove(watch.room());
            return false;
        }
        OwnMembers.OwnRoom room = own.room(watch.room());
        Feed feed = feeds.get(watch.room());
        if (room == null && feed == null) {
            return false;
        }
        if (feed == null || feed.view != watch.view()) {
            feed = new Feed(watch.view());
            feeds.put(room == null ? watch.room() : room.id, feed);
        }
        boolean isChanged = feed.detail != watch.detail();
        feed.detail = watch.detail();
        return isChanged;
    }

    Detail detail(String room) {
        Feed feed = feeds.get(room);
        return feed == null ? Detail.NONE : feed.detail;
    }

    /** Passes on the changes of a room since the last call. */
    void changes(String id, Consumer<RoomEntry> out) {
        OwnMembers.OwnRoom room = own.room(id);
        Feed feed = room == null ? feeds.remove(id) : feeds.get(id);
        if (feed == null) {
            return;
        }
        Map<String, Seat> first = room != null && feed.detail.includes(Detail.MEMBERS) ? room.first() : Map.of();
        first.forEach((member, seat) -> {
            if (!seat.equals(feed.sent.get(member))) {
                out.accept(new RoomEntry.Put(id, feed.view, seat));
            }
        });
        for (String member : feed.sent.keySet()) {
            if (!first.containsKey(member)) {
                out.accept(new RoomEntry.Remove(id, feed.view, member));
            }
        }
        feed.sent = first;
        out.accept(
                room == null
                        ? new RoomEntry.Count(id, feed.view, Detail.NONE, 0)
                        : new RoomEntry.Count(id, feed.view, feed.detail, room.count()));
    }

    void clear() {
        feeds.clear();
    }

    int size() {
        return feeds.size();
    }

    long heapBytes() {
        return (long) FEED_BYTES * feeds.size();
    }
}
