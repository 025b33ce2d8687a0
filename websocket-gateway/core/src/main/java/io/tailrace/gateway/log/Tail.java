// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.wire.SharedDecoder.Pass;
import io.tailrace.gateway.wire.View;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The subscribers of one event loop that have caught up with the end of a partition. They all get new records from one
 * shared read, whatever their filters. A subscriber costs one socket write for matching records, and nothing for
 * others.
 *
 * <p>A tail buffers nothing. A subscriber that cannot take more records leaves, reads on its own from its position, and
 * rejoins when it has caught up.
 *
 * <p>The {@link TailReader} decodes each read for the filters that are registered when the decoding begins. A
 * subscriber that brings a new filter during the decoding misses that read, and fetches those records on its own,
 * unless it is already past them.
 */
final class Tail {

    private final TailReader reader;
    private final int partition;
    private final Later later;
    private final Runnable onClose;
    private final Map<View, FilterGroup> groups = new HashMap<>();

    /** The filters and encodings that were added while the current shared read was being decoded. */
    private final List<View> fresh = new ArrayList<>();

    /** The log position after the newest records that this tail has begun to deliver to its subscribers. */
    private Position position = Position.at(0);

    /**
     * The log position up to which all subscribers have received their records. It is behind {@link #position} while a
     * delivery is in progress.
     */
    private Position delivered = Position.at(0);

    /**
     * The sequence number of the last {@link TailReader} read that this tail has completely delivered. Initially it is
     * that of the last read before this tail was attached.
     */
    private long passed;

    private boolean serving;
    private boolean closed;

    Tail(TailReader reader, int partition, Later later, Runnable onClose) {
        this.reader = reader;
        this.partition = partition;
        this.later = later;
        this.onClose = onClose;
    }

    /**
     * Registers this tail with the partition's shared reader. Call it once, before any other method, and discard the
     * tail if it is not attached.
     */
    TailReader.Attached attach(Position at) {
        TailReader.Attached attached = reader.attach(this, at);
        if (attached instanceof TailReader.Attached.At here) {
            position = here.position();
            passed = here.skippedPass();
        }
        return attached;
    }

    /** Queues a task on this tail's event loop. Any thread may call it. */
    void execute(Runnable task) {
        later.execute(task);
    }

    /**
     * Adds a subscriber at the given position. Returns false if the shared read has already passed that position, so
     * that the subscriber must catch up on its own.
     */
    boolean join(TailMember member, View view, Position at) {
        if (at.offset() < position.offset()) {
            return false;
        }
        groups.computeIfAbsent(view, it -> {
                    boolean isNew = reader.add(it) > passed;
                    if (isNew) {
                        fresh.add(it);
                    }
                    return new FilterGroup(isNew);
                })
                .add(member, at);
        return true;
    }

    void leave(TailMember member, View view) {
        FilterGroup group = groups.get(view);
        if (group != null && group.remove(member)) {
            forget(view);
            if (groups.isEmpty() && !serving) {
                close();
            }
        }
    }

    /** Returns the position up to which a subscriber has received all its records; null if it is not in this tail. */
    @Nullable
    Position served(TailMember member, View view) {
        FilterGroup group = groups.get(view);
        return group == null || !group.contains(member) ? null : group.served(member, delivered);
    }

    private void forget(View view) {
        groups.remove(view);
        reader.remove(view);
    }

    /**
     * Delivers the result of a shared read to the subscribers.
     *
     * @param number the sequence number of that read
     */
    void serve(Pass pass, long number) {
        if (closed) {
            reader.served();
            return;
        }
        serving = true;
        position = pass.next();
        new Serving(partition, groups, pass.chunks(), later).run(() -> served(pass, number));
    }

    private void served(Pass pass, long number) {
        serving = false;
        passed = number;
        pass.left().forEach(this::sendAway);
        delivered = position;
        for (View view : List.copyOf(fresh)) {
            settle(view);
        }
        fresh.clear();
        if (groups.isEmpty()) {
            close();
        }
        reader.served();
    }

    private void settle(View view) {
        FilterGroup group = groups.get(view);
        if (group == null) {
            return;
        }
        Map<TailMember, Position> missed = group.settle(position);
        if (group.isEmpty()) {
            forget(view);
        }
        missed.forEach((member, at) -> member.onTailMissed(partition, at));
    }

    /** Closes this tail because the shared reader has stopped. Each subscriber then continues with its own reads. */
    void end() {
        if (!closed) {
            closed = true;
            onClose.run();
            for (View view : List.copyOf(groups.keySet())) {
                sendAway(view, position);
            }
        }
    }

    private void sendAway(View view, Position served) {
        FilterGroup group = groups.get(view);
        if (group != null) {
            forget(view);
            for (TailMember member : group.members()) {
                member.onTailMissed(partition, group.served(member, served));
            }
        }
    }

    private void close() {
        if (!closed) {
            closed = true;
            onClose.run();
            reader.detach(this);
        }
    }
}
