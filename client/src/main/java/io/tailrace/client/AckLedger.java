// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.Record;

/**
 * Tracks the unacknowledged records of one partition, the offset that may be committed, and whether this member still owns the
 * partition. It has a lock, because the application acknowledges records on any thread.
 */
final class AckLedger {

    private static final int FIRST_SIZE = 64;

    /** Offsets of records that have arrived, in order, from the first that is not acknowledged on: a ring. Acknowledged are those that are complemented. */
    private long[] offsets = new long[FIRST_SIZE];

    private int first;
    private int count;

    private long next;
    private long committed;

    /** Records that the user has and that are not acknowledged. */
    private int inWork;

    /** Records that are acknowledged and wait for an earlier one. */
    private int ahead;

    private boolean handsOut = true;
    private boolean isLost;
    private boolean isInTransaction;
    private boolean isLateTold;
    private final Promise<Void> idle = Promise.promise();

    /** The first open record when that was last looked at. */
    private long oldest = -1;

    private long oldestSinceMs;
    private boolean isStuckTold;

    /** @param offset of the first record that will be delivered */
    AckLedger(long offset) {
        this(offset, true);
    }

    /** @param isCommitted whether the group knows the offset already */
    AckLedger(long offset, boolean isCommitted) {
        next = offset;
        committed = isCommitted ? offset : -1;
    }

    /** Records are here; the user does not have them yet. */
    synchronized void delivered(List<Record> records) {
        records.forEach(record -> delivered(record.offset()));
    }

    /** As {@link #delivered(List)}, for one. */
    synchronized void delivered(long offset) {
        if (count == offsets.length) {
            long[] larger = new long[2 * count];
            for (int i = 0; i < count; i++) {
                larger[i] = offsets[slot(i)];
            }
            offsets = larger;
            first = 0;
        }
        offsets[slot(count++)] = offset;
        next = offset + 1;
    }

    /** Notes that the partition has no further records to deliver before this offset. */
    synchronized void skipTo(long offset) {
        next = Math.max(next, offset);
    }

    /** Returns true once the partition is on its way to another member. */
    synchronized boolean isRevoked() {
        return !handsOut;
    }

    /**
     * The user gets the next record.
     *
     * @return false if it is not to be handed out any more: the partition goes to another member, which begins with it
     */
    boolean begin() {
        return begin(1);
    }

    /** Like {@link #begin()}, for all of the next records or none. */
    synchronized boolean begin(int records) {
        if (handsOut) {
            inWork += records;
        }
        return handsOut;
    }

    /** @return false if the partition is another member's by now */
    boolean acknowledged(long offset) {
        boolean isLast;
        synchronized (this) {
            if (isLost) {
                return false;
            }
            int index = find(offset);
            if (index < 0) {
                return true; // for the second time
            }
            offsets[slot(index)] = ~offset;
            ahead++;
            while (count > 0 && offsets[first] < 0) {
                first = slot(1);
                count--;
                ahead--;
            }
            inWork--;
            isLast = !handsOut && inWork <= 0;
        }
        if (isLast) {
            idle.tryComplete();
        }
        return true;
    }

    /** As {@link #acknowledged}, for all records up to this one: the user has had them. */
    boolean acknowledgedUpTo(long offset) {
        boolean isLast;
        synchronized (this) {
            if (isLost) {
                return false;
            }
            while (count > 0 && offsets[first] <= offset) {
                if (offsets[first] < 0) {
                    ahead--;
                } else {
                    inWork--;
                }
                first = slot(1);
                count--;
            }
            isLast = !handsOut && inWork <= 0;
        }
        if (isLast) {
            idle.tryComplete();
        }
        return true;
    }

    /** The user is through with a record that stays open: it is to come again. */
    void giveUp() {
        boolean isLast;
        synchronized (this) {
            inWork--;
            isLast = !handsOut && inWork <= 0;
        }
        if (isLast) {
            idle.tryComplete();
        }
    }

    /** Where an open record is in the ring; -1 if it is not there or acknowledged. */
    private int find(long offset) {
        long guess = count == 0 ? -1 : offset - offsets[first];
        if (guess >= 0 && guess < count && offsets[slot((int) guess)] == offset) {
            return (int) guess; // no offset between is missing, as is usual
        }
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long at = offsets[slot(middle)];
            long there = at < 0 ? ~at : at;
            if (there == offset) {
                return at < 0 ? -1 : middle;
            }
            if (there < offset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1;
    }

    private int slot(int index) {
        return (first + index) & (offsets.length - 1);
    }

    /** Hands out nothing more; completes when what the user has is acknowledged, on the thread that does so. */
    Future<Void> close() {
        boolean isIdle;
        synchronized (this) {
            handsOut = false;
            isIdle = inWork <= 0;
        }
        if (isIdle) {
            idle.tryComplete();
        }
        return idle.future();
    }

    /** The partition is another member's, apart from a last commit of what was acknowledged before. */
    void lose() {
        synchronized (this) {
            handsOut = false;
            isLost = true;
        }
        idle.tryComplete();
    }

    /** True once: for the first acknowledgement that comes too late. */
    synchronized boolean isFirstLate() {
        boolean isFirst = !isLateTold;
        isLateTold = true;
        return isFirst;
    }

    /** The offset to go on from after a crash: of the first record that is not acknowledged. */
    synchronized long position() {
        return count == 0 ? next : offsets[first];
    }

    synchronized boolean isDirty() {
        return !isInTransaction && position() > committed;
    }

    synchronized boolean isLost() {
        return isLost;
    }

    /** As {@link #position} would be if these were acknowledged too; -1 if the partition is another member's. */
    synchronized long positionWith(Set<Long> acknowledged) {
        if (isLost) {
            return -1;
        }
        for (int i = 0; i < count; i++) {
            long offset = offsets[slot(i)];
            if (offset >= 0 && !acknowledged.contains(offset)) {
                return offset;
            }
        }
        return next;
    }

    /** Nothing is committed for the partition while a transaction does so. */
    synchronized void isInTransaction(boolean now) {
        isInTransaction = now;
    }

    /** Whether the group knows all before this offset. */
    synchronized boolean isCommitted(long offset) {
        return committed >= offset;
    }

    synchronized void committed(long offset) {
        committed = Math.max(committed, offset);
    }

    /** To be called about once a second. True once for each record for which others, acknowledged, have been waiting that long. */
    synchronized boolean isStuck(long nowMs, long longMs) {
        if (count == 0 || offsets[first] != oldest) {
            oldest = count == 0 ? -1 : offsets[first];
            oldestSinceMs = nowMs;
            isStuckTold = false;
        }
        boolean isStuck = !isStuckTold && ahead > 0 && nowMs - oldestSinceMs >= longMs;
        isStuckTold |= isStuck;
        return isStuck;
    }

    /** How long the first record that is not acknowledged has been here; 0 if there is none. */
    synchronized long oldestOpenMs(long nowMs) {
        return count == 0 || offsets[first] != oldest ? 0 : Math.max(0, nowMs - oldestSinceMs);
    }
}
