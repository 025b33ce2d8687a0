// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.records.RawRecords;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the unacknowledged records of one partition, the offset that may be committed, and whether this member still owns the
 * partition. It has a lock, because the application acknowledges records on any thread.
 */
public final class AckLedger implements Claim {

    /** @param acknowledgements the number of acknowledgements that the commit includes */
    record Commit(long offset, String metadata, long acknowledgements) {}

    private static final int INITIAL_CAPACITY = 64;

    /**
     * A ring of the delivered offsets in order, starting at the first unacknowledged one. An acknowledged offset is
     * stored as its bitwise complement, until its slot is needed.
     */
    private long[] offsets = new long[INITIAL_CAPACITY];

    private int first;
    private int count;

    private long next;
    private long committed;

    /** The number of records that the application has received and not acknowledged. */
    private int inProgress;

    /** The number of records that wait for a retry. They do not delay a revocation. */
    private int suspended;

    /** The number of acknowledged offsets in the ring. */
    private int ahead;

    /** The offset after the highest acknowledged one. */
    private long acknowledgedEnd;

    /** What earlier owners have finished. It is null if commits store only the position. */
    private @Nullable FinishedOffsets inherited;

    /**
     * The offset after the last record that was skipped because an earlier owner had finished it. Commits must still list
     * those records as finished after a newer record has invalidated {@link #inherited}.
     */
    private long skippedEnd;

    private int maxEpoch = -1;
    private long maxTimestamp = -1;
    private long acknowledgements;
    private long committedAcknowledgements;

    private boolean isDelivering = true;
    private boolean isLost;
    private boolean isDiscarded;
    private boolean isInTransaction;
    private boolean isLateLogged;
    private final Promise<Void> idle = Promise.promise();
    private final Promise<Void> cancelled = Promise.promise();

    /** The first unacknowledged offset at the last call of {@link #isStuck}. */
    private long oldest = -1;

    private long oldestSinceMs;
    private long stalledSinceMs;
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

    /** Makes commits store the finished offsets beyond the position, and deliveries leave out these ones. */
    synchronized void inherit(FinishedOffsets finished) {
        inherited = finished;
        maxEpoch = finished.maxEpoch;
        maxTimestamp = finished.maxTimestamp;
    }

    /** Registers fetched records, and returns those that no earlier owner has finished. */
    synchronized RawRecords deliver(RawRecords fetched) {
        if (inherited == null) {
            delivered(fetched.all());
            return fetched;
        }
        int epoch = fetched.origin().leaderEpoch().orElse(-1);
        maxEpoch = Math.max(maxEpoch, epoch);
        List<Record> unfinished = new ArrayList<>(fetched.all().size());
        for (Record record : fetched.all()) {
            maxTimestamp = Math.max(maxTimestamp, record.timestamp());
            if (record.offset() < next) {
                inherited = null; // the log was truncated, so an offset no longer names one record
            } else if (inherited != null
                    && (epoch > inherited.maxEpoch || record.timestamp() > inherited.maxTimestamp)) {
                inherited = FinishedOffsets.NONE;
            }
            if (inherited != null && inherited.contains(record.offset())) {
                next = record.offset() + 1;
                skippedEnd = next;
            } else {
                delivered(record.offset());
                unfinished.add(record);
            }
        }
        return new RawRecords(fetched.origin(), unfinished);
    }

    /** Registers fetched records before the application receives them. */
    public synchronized void delivered(List<Record> records) {
        records.forEach(record -> delivered(record.offset()));
    }

    public synchronized void delivered(long offset) {
        if (count == offsets.length) {
            // Acknowledged offsets are left out, so that one stuck record does not let the ring grow for ever.
            offsets = Arrays.copyOf(unacknowledged().toArray(), ahead > count / 2 ? count : 2 * count);
            count -= ahead;
            ahead = 0;
            first = 0;
        }
        offsets[slot(count++)] = offset;
        next = offset + 1;
    }

    private LongStream unacknowledged() {
        return IntStream.range(0, count)
                .mapToLong(index -> offsets[slot(index)])
                .filter(offset -> offset >= 0);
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
    @Override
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
    @Override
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
            acknowledgements++;
            acknowledgedEnd = Math.max(acknowledgedEnd, offset + 1);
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
    @Override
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

    /** Notes that a record waits for a retry. */
    @Override
    public void suspend() {
        synchronized (this) {
            suspended++;
        }
        giveUp();
    }

    /** Like {@link #begin()}, for a suspended record. */
    @Override
    public synchronized boolean resume() {
        suspended--;
        return begin();
    }

    /** Delays a revocation until a matching {@link #giveUp}, for a cancelled call that is still running. */
    public synchronized void retain() {
        inProgress++;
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

    /** Tells a processing to cancel its calls, after {@link #close}. */
    void cancel() {
        cancelled.tryComplete();
    }

    /** Completes when the partition is lost, or its revocation has timed out. */
    @Override
    public Future<Void> cancelled() {
        return cancelled.future();
    }

    /** Marks the partition as lost. Later acknowledgements fail, but a final commit may still include earlier ones. */
    public void lose() {
        synchronized (this) {
            isDelivering = false;
            isLost = true;
        }
        cancel();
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
        return !isInTransaction
                && !isDiscarded
                && (position() > committed || inherited != null && acknowledgements > committedAcknowledgements);
    }

    /** Returns what to commit now, with metadata of at most this length. */
    synchronized Commit toCommit(int maxChars) {
        long end = inherited == null ? 0 : Math.max(Math.max(acknowledgedEnd, skippedEnd), inherited.end());
        if (inherited == null || end <= position()) {
            return new Commit(position(), "", acknowledgements);
        }
        LongStream gaps = LongStream.concat(unacknowledged(), inherited.unfinishedFrom(next))
                .filter(offset -> offset < end);
        FinishedOffsets finished =
                new FinishedOffsets(LongStream.concat(gaps, LongStream.of(end)).toArray(), maxEpoch, maxTimestamp);
        return new Commit(position(), finished.encode(position(), maxChars), acknowledgements);
    }

    @Override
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

    synchronized void committed(Commit commit) {
        committed(commit.offset());
        committedAcknowledgements = Math.max(committedAcknowledgements, commit.acknowledgements());
    }

    public synchronized void committed(long offset) {
        committed = Math.max(committed, offset);
    }

    /**
     * Returns true if the first unacknowledged record has held back the position for {@code thresholdMs}.
     * It returns true only once for each record. Call it about once a second.
     */
    synchronized boolean isStuck(long nowMs, long thresholdMs) {
        if (count == 0 || offsets[first] != oldest) {
            oldest = count == 0 ? -1 : offsets[first];
            oldestSinceMs = nowMs;
            stalledSinceMs = nowMs;
            isStuckLogged = false;
        } else if (inProgress <= 0 && suspended == 0 && acknowledgedEnd <= oldest) {
            stalledSinceMs = nowMs; // the record only waits for its turn
        }
        boolean isStuck = !isStuckLogged && stalledMs(nowMs) >= thresholdMs;
        isStuckLogged |= isStuck;
        return isStuck;
    }

    /** Returns how long the application has had the first unacknowledged record, as far as {@link #isStuck} has seen. */
    synchronized long stalledMs(long nowMs) {
        return Math.min(oldestOpenMs(nowMs), nowMs - stalledSinceMs);
    }

    /** Returns the age of the first unacknowledged record, or 0 if there is none. */
    synchronized long oldestOpenMs(long nowMs) {
        return count == 0 || offsets[first] != oldest ? 0 : Math.max(0, nowMs - oldestSinceMs);
    }
}
