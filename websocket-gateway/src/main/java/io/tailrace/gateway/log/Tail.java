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
 * The subscribers of one event loop that are at the end of a partition, with any filter. A subscriber costs one write
 * for the records that it gets, and nothing for the others.
 *
 * <p>A tail buffers nothing. A subscriber that cannot take a chunk leaves, reads on its own from its position, and
 * rejoins at the end.
 *
 * <p>The {@link TailReader} reads and decodes new records in passes. A subscriber with a new filter that joins during a
 * pass gets nothing from it. It reads these records on its own, unless it is already past them.
 */
final class Tail {

    private final TailReader reader;
    private final int partition;
    private final Later later;
    private final Runnable onClose;
    private final Map<View, FilterGroup> groups = new HashMap<>();

    /** The filters and encodings that were added while the current shared read was being decoded. */
    private final List<View> fresh = new ArrayList<>();

    /** The position after the last shared read that this tail has started to deliver. */
    private Position position = Position.at(0);

    /**
     * The position after the last shared read that all subscribers have received. It is behind {@link #position} during
     * a delivery.
     */
    private Position delivered = Position.at(0);

    /**
     * The sequence number of the last shared read that all subscribers have received, or of the last one before this
     * tail was attached.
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

    /** Attaches the tail to its reader. Call it once, first; if it fails, discard the tail. */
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

    /** Adds a member. Returns false if the tail is already past its position. */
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

    /** Closes the tail when its reader has ended. Each member then reads on its own. */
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
