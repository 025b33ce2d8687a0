// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the deadlines of a shard, up to hundreds of thousands, on one timer. It is a hashed wheel (Varghese and Lauck):
 * slot {@code deadline / TICK_MS} modulo the number of slots holds a doubly linked list, so adding and cancelling
 * allocate nothing. A bit set finds the next slot in use, so a wheel sleeps while nothing is due.
 *
 * <p>A deadline fires up to one tick late, never early. One that is more than a revolution away stays in its slot until
 * it is due.
 *
 * <p>The wheel has no clock: the host calls {@link #advance} at {@link #nextMs}. Confined to the shard's thread.
 */
final class DeadlineWheel {

    /**
     * The precision of deadlines. It suffices because long polls and produce timeouts last hundreds of milliseconds.
     */
    static final int TICK_MS = 10;

    private static final int SLOTS = 1024;

    /** The value of {@code Deadline.slot} while the deadline is not scheduled. */
    private static final int UNSCHEDULED = -1;

    /**
     * The value of {@code Deadline.slot} while the deadline is due and removed from its slot, but its callback has not
     * run yet.
     */
    private static final int EXPIRING = -2;

    private final @Nullable Deadline[] slots = new Deadline[SLOTS];
    private final BitSet used = new BitSet(SLOTS);
    private final List<Deadline> due = new ArrayList<>();
    private long tick;

    DeadlineWheel(long nowMs) {
        this.tick = nowMs / TICK_MS;
    }

    /** An operation that may time out. It can be in only one wheel, and only once at a time. */
    abstract static class Deadline {
        private long deadlineMs;
        private int slot = UNSCHEDULED;
        private @Nullable Deadline previous;
        private @Nullable Deadline next;

        /** Called when the deadline has passed, after it has left the wheel. */
        abstract void expire(long nowMs);
    }

    void add(Deadline deadline, long deadlineMs) {
        deadline.deadlineMs = deadlineMs;
        long due = Math.max(tick + 1, Math.ceilDiv(deadlineMs, (long) TICK_MS));
        int slot = (int) (due & (SLOTS - 1));
        deadline.slot = slot;
        deadline.previous = null;
        deadline.next = slots[slot];
        if (deadline.next != null) {
            deadline.next.previous = deadline;
        }
        slots[slot] = deadline;
        used.set(slot);
    }

    /** Removes the deadline, if it is in the wheel. */
    void cancel(Deadline deadline) {
        if (deadline.slot < 0) {
            deadline.slot = UNSCHEDULED;
            return;
        }
        if (deadline.previous != null) {
            deadline.previous.next = deadline.next;
        } else {
            slots[deadline.slot] = deadline.next;
            if (deadline.next == null) {
                used.clear(deadline.slot);
            }
        }
        if (deadline.next != null) {
            deadline.next.previous = deadline.previous;
        }
        deadline.slot = UNSCHEDULED;
        deadline.previous = null;
        deadline.next = null;
    }

    /**
     * Returns the time of the next {@link #advance} in epoch milliseconds, or {@link Long#MAX_VALUE} if the wheel is
     * empty.
     */
    long nextMs() {
        if (used.isEmpty()) {
            return Long.MAX_VALUE;
        }
        int from = (int) ((tick + 1) & (SLOTS - 1));
        int slot = used.nextSetBit(from);
        int ahead = slot >= 0 ? slot - from : SLOTS - from + used.nextSetBit(0);
        return (tick + 1 + ahead) * TICK_MS;
    }

    /** Expires all deadlines that have passed. */
    void advance(long nowMs) {
        long target = nowMs / TICK_MS;
        if (target <= tick) {
            return;
        }
        long first = Math.max(tick + 1, target - SLOTS + 1);
        tick = target;
        for (long at = first; at <= target; at++) {
            int slot = (int) (at & (SLOTS - 1));
            if (used.get(slot)) {
                expireSlot(slot, nowMs);
            }
        }
    }

    /**
     * Expires the due deadlines of a slot. It collects them first, because an expiring deadline may cancel or add
     * others in the same slot.
     */
    private void expireSlot(int slot, long nowMs) {
        for (Deadline at = slots[slot]; at != null; ) {
            Deadline next = at.next;
            if (at.deadlineMs <= nowMs) {
                cancel(at);
                at.slot = EXPIRING;
                due.add(at);
            }
            at = next;
        }
        for (Deadline expired : due) {
            if (expired.slot == EXPIRING) {
                expired.slot = UNSCHEDULED;
                expired.expire(nowMs);
            }
        }
        due.clear();
    }
}
