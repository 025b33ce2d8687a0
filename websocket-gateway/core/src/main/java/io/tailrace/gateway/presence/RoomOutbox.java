// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/** What this node has yet to send to one other node in their session. It does no I/O. */
final class RoomOutbox {

    /** A message ends after this size, because pings share its connection. */
    private static final int MESSAGE_BYTES = 128 << 10;

    /** Announcements and responses take turns with signals after about this many entries each. */
    private static final int TURN = 500;

    /** The number of responses that may wait beyond one for each room. */
    private static final int SPARE_RESPONSES = 16_384;

    private static final int RESPONSE_BYTES = 80;

    /** A signal that could not be sent for this long is dropped. */
    private static final long SIGNAL_MS = 5_000;

    /** A signal that waits to be sent, with the rooms whose listeners get it. */
    record QueuedSignal(Signals.Signal signal, List<OwnMembers.OwnRoom> rooms, long sinceMs) {}

    /** A response that waits. Those about a room take its state only when they are sent. */
    private sealed interface Response {}

    private record Changes(String room) implements Response {}

    private record Interest(String room) implements Response {}

    private record Fixed(RoomEntry entry) implements Response {}

    private final Announcements announcements;
    private final RoomViews views;
    private final RoomFeeds feeds;

    /** A repeated response keeps its earlier position, so a confirmation follows all that it confirms. */
    private final SequencedSet<Response> responses = new LinkedHashSet<>();

    private final Deque<QueuedSignal> signals = new ArrayDeque<>();
    private final Deque<RoomEntry> ready = new ArrayDeque<>();
    private long announced;
    private long confirmed;
    private long signalBytes;

    RoomOutbox(Announcements announcements, OwnMembers own, RoomViews views) {
        this.announcements = announcements;
        this.views = views;
        this.feeds = new RoomFeeds(own);
    }

    /** Forgets what the other node has got and has asked for. Signals that have not had their turn stay. */
    void reset() {
        feeds.clear();
        responses.clear();
        ready.clear();
        announced = 0;
        confirmed = 0;
    }

    void onWatch(RoomEntry.Watch watch) {
        if (feeds.watch(watch)) {
            addChanges(watch.room());
        }
    }

    void onConfirm(long number) {
        confirmed = number;
    }

    /** Returns true if the other node has responded to all announcements up to this one. */
    boolean isConfirmed(long number) {
        var next = number <= confirmed ? null : announcements.after(confirmed);
        return next == null || next.getKey() > number;
    }

    /** Sends the changes of a room, if the other node watches it. */
    void addChanges(String room) {
        if (feeds.detail(room) != Detail.NONE) {
            responses.add(new Changes(room));
        }
    }

    /** Sends how much of a room this node needs. */
    void addInterest(String room) {
        responses.add(new Interest(room));
    }

    void add(RoomEntry entry) {
        responses.add(new Fixed(entry));
    }

    /** Queues a signal if the other node has listeners, or has yet to say so. It is dropped if the queue is full. */
    void addSignal(QueuedSignal signal, long maxBytes) {
        if (signalBytes < maxBytes && (isWanted(signal) || !isDecided(signal))) {
            signals.add(signal);
            signalBytes += signal.signal.heapBytes();
        }
    }

    private boolean isWanted(QueuedSignal signal) {
        return feeds.detail(signal.rooms.getFirst().id) == Detail.SIGNALS
                || feeds.detail(signal.rooms.getLast().id) == Detail.SIGNALS;
    }

    private boolean isDecided(QueuedSignal signal) {
        return isConfirmed(Math.max(signal.rooms.getFirst().offer, signal.rooms.getLast().offer));
    }

    private QueuedSignal removeSignal() {
        QueuedSignal first = signals.remove();
        signalBytes -= first.signal.heapBytes();
        return first;
    }

    void expireSignals(long nowMs) {
        while (!signals.isEmpty() && nowMs - signals.element().sinceMs > SIGNAL_MS) {
            removeSignal();
        }
    }

    /** Removes and returns the entries of the next message. */
    List<RoomEntry> take() {
        if (ready.isEmpty()) {
            refill();
        }
        List<RoomEntry> entries = new ArrayList<>();
        for (int bytes = 0;
                bytes < MESSAGE_BYTES && !ready.isEmpty();
                bytes += entries.getLast().bytes()) {
            entries.add(ready.remove());
        }
        return entries;
    }

    private void refill() {
        for (var next = announcements.after(announced);
                next != null && ready.size() < TURN;
                next = announcements.after(announced)) {
            ready.add(next.getValue());
            announced = next.getKey();
        }
        if (!ready.isEmpty()) {
            ready.add(new RoomEntry.Mark(announced));
        }
        while (!responses.isEmpty() && ready.size() < 2 * TURN) {
            switch (responses.removeFirst()) {
                case Changes it -> feeds.changes(it.room, ready::add);
                case Interest it -> ready.add(views.interest(it.room));
                case Fixed it -> ready.add(it.entry);
            }
        }
        int bytes = 0;
        while (bytes < MESSAGE_BYTES && !signals.isEmpty() && isDecided(signals.element())) {
            QueuedSignal next = removeSignal();
            if (isWanted(next)) {
                ready.add(new RoomEntry.Relay(next.signal));
                bytes += next.signal.heapBytes();
            }
        }
    }

    /** Returns true if the other node is so far behind that a new session costs less. */
    boolean isOverflowing() {
        return responses.size() > SPARE_RESPONSES + feeds.size() + views.size();
    }

    long heapBytes() {
        return feeds.heapBytes() + signalBytes + (long) RESPONSE_BYTES * (responses.size() + ready.size());
    }
}
