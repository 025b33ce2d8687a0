// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.Record;

/**
 * Tracks the unacknowledged records of one partition, the offset that may be committed, and whether this member still owns the
 * partition. It has a lock, because the application acknowledges records on any thread.
 */
public final class AckLedger {

    private static final int INITIAL_CAPACITY = 64;

    /**
     * A ring of the delivered offsets in order, starting at the first unacknowledged one. An acknowledged offset is
     * stored as its bitwise complement.
     */
    private long[] offsets = new long[INITIAL_CAPACITY];

    private int first;
    private int count;

    private long next;
    private long committed;

    /** The number of records that the application has received and not acknowledged. */
    private int inProgress;

    /** The number of acknowledged records after the first unacknowledged one. */
    private int ahead;

    private boolean isDelivering = true;
    private boolean isLost;
    private boolean isDiscarded;
    private boolean isInTransaction;
    private boolean isLateLogged;
    private final Promise<Void> idle = Promise.promise();

    /** The first unacknowledged offset at the last call of {@link #isStuck}. */
    private long oldest = -1;

    private long oldestSinceMs;
    private boolean isStuckLogged;

    /** @param offset the offset of the first record to deliver */
    public AckLedger(long offset) {
        this(offset, true);
    }

    /** @param isCommitted true if the group has already committed that offset */
    AckLedger(long offset, boolean isCommitted) {
        next = offset;
        committed = isCommitted ? offset : -1;
    }

    /** Registers fetched records before the application receives them. */
    public synchronized void delivered(List<Record> records) {
        records.forEach(record -> delivered(record.offset()));
    }

    public synchronized void delivered(long offset) {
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

    /** Returns true once the partition is being revoked. */
    public synchronized boolean isRevoked() {
        return !isDelivering;
    }

    /**
     * Counts the next record as passed to the application.
     *
     * @return false if the partition is being revoked; its next owner starts with this record
     */
    public boolean begin() {
        return begin(1);
    }

    /** Like {@link #begin()}, for all of the next records or none. */
    public synchronized boolean begin(int records) {
        if (isDelivering) {
            inProgress += records;
        }
        return isDelivering;
    }

    /** Acknowledges a record. Returns false if the partition is lost. */
    public boolean acknowledged(long offset) {
        boolean isLast;
        synchronized (this) {
            if (isLost) {
                return false;
            }
            int index = find(offset);
            if (index < 0) {
                return true; // already acknowledged
            }
            offsets[slot(index)] = ~offset;
            ahead++;
            while (count > 0 && offsets[first] < 0) {
                first = slot(1);
                count--;
                ahead--;
            }
            inProgress--;
            isLast = !isDelivering && inProgress <= 0;
        }
        if (isLast) {
            idle.tryComplete();
        }
        return true;
    }

    /** Like {@link #acknowledged}, for this record and all earlier ones. */
    public boolean acknowledgedUpTo(long offset) {
        boolean isLast;
        synchronized (this) {
            if (isLost) {
                return false;
            }
            while (count > 0 && offsets[first] <= offset) {
                if (offsets[first] < 0) {
                    ahead--;
                } else {
                    inProgress--;
                }
                first = slot(1);
                count--;
            }
            isLast = !isDelivering && inProgress <= 0;
        }
        if (isLast) {
            idle.tryComplete();
        }
        return true;
    }

    /** Notes that the application has stopped working on a record without acknowledging it. */
    public void giveUp() {
        boolean isLast;
        synchronized (this) {
            inProgress--;
            isLast = !isDelivering && inProgress <= 0;
        }
        if (isLast) {
            idle.tryComplete();
        }
    }

    /** Returns the index of an unacknowledged offset in the ring, or -1. */
    private int find(long offset) {
        long guess = count == 0 ? -1 : offset - offsets[first];
        if (guess >= 0 && guess < count && offsets[slot((int) guess)] == offset) {
            return (int) guess; // the usual case: offsets without gaps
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

    /**
     * Stops deliveries. The result completes when the application has finished its records, on the thread that finishes
     * the last one.
     */
    public Future<Void> close() {
        boolean isIdle;
        synchronized (this) {
            isDelivering = false;
            isIdle = inProgress <= 0;
        }
        if (isIdle) {
            idle.tryComplete();
        }
        return idle.future();
    }

    /** Marks the partition as lost. Later acknowledgements fail, but a final commit may still include earlier ones. */
    public void lose() {
        synchronized (this) {
            isDelivering = false;
            isLost = true;
        }
        idle.tryComplete();
    }

    /** Like {@link #lose}, for a partition of a deleted topic. Its position is never committed. */
    void discard() {
        synchronized (this) {
            isDiscarded = true;
        }
        lose();
    }

    /** Returns true on the first call only, so that late acknowledgements are logged once. */
    public synchronized boolean isFirstLate() {
        boolean isFirst = !isLateLogged;
        isLateLogged = true;
        return isFirst;
    }

    /** Returns the offset to commit: that of the first unacknowledged record. */
    public synchronized long position() {
        return count == 0 ? next : offsets[first];
    }

    public synchronized boolean isDirty() {
        return !isInTransaction && !isDiscarded && position() > committed;
    }

    public synchronized boolean isLost() {
        return isLost;
    }

    /** Returns the {@link #position} after these offsets are acknowledged too, or -1 if the partition is lost. */
    public synchronized long positionWith(Set<Long> acknowledged) {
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

    /** Suspends periodic commits while a transaction commits this partition's offset, or resumes them. */
    public synchronized void isInTransaction(boolean now) {
        isInTransaction = now;
    }

    /** Returns true if all records before this offset are committed. */
    synchronized boolean isCommitted(long offset) {
        return committed >= offset;
    }

    public synchronized void committed(long offset) {
        committed = Math.max(committed, offset);
    }

    /**
     * Returns true if an unacknowledged record has kept later, acknowledged ones from being committed for
     * {@code thresholdMs}. It returns true only once for each record. Call it about once a second.
     */
    synchronized boolean isStuck(long nowMs, long thresholdMs) {
        if (count == 0 || offsets[first] != oldest) {
            oldest = count == 0 ? -1 : offsets[first];
            oldestSinceMs = nowMs;
            isStuckLogged = false;
        }
        boolean isStuck = !isStuckLogged && ahead > 0 && nowMs - oldestSinceMs >= thresholdMs;
        isStuckLogged |= isStuck;
        return isStuck;
    }

    /** Returns the age of the first unacknowledged record, or 0 if there is none. */
    synchronized long oldestOpenMs(long nowMs) {
        return count == 0 || offsets[first] != oldest ? 0 : Math.max(0, nowMs - oldestSinceMs);
    }
}
