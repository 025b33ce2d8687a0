// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.broker.view.Checkpoint.Place;
import io.tailrace.cluster.bus.LogCursor;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** A view's progress in one partition of its source: what it has read, what it has derived, and how current that is. */
final class SourcePartition {

    static final long NEVER = Long.MIN_VALUE;

    /** How much later than a record one with the same timestamp may reach another partition. */
    private static final long REORDER_MS = 1_000;

    /**
     * How long after its timestamp a row with a new primary key waits for the deletion of its old key. That deletion was sent first,
     * but its producer may still be retrying it. This is the default of {@code delivery.timeout.ms}.
     */
    static final long LATE_DELETION_MS = 120_000;

    private static final long HALT_RETRY_MS = 2_000;
    private static final int MIN_READ_BYTES = 16 << 10;
    private static final int MAX_READ_BYTES = 1 << 20;
    private static final int MAX_ENDS = 64;

    /** All records from before this time lie below this offset. */
    private record End(long offset, long atMs) {}

    /** @param dueMs when the earlier records of other partitions are taken to have arrived */
    private record Queued(Change change, long readMs, long dueMs) {}

    final int index;

    /** True until the view has compared its last record with this partition, which has another topic id. */
    boolean needsComparison;

    /** Where the comparison looks for that record. Transaction markers and aborted records may follow it. */
    long comparedOffset;

    /** True from an operator's consent to missing records until the end of the partition. */
    boolean acceptsGaps;

    /** Where the next step of a TRUNCATE begins. */
    byte[] truncationFrom = ViewStore.IDS;

    private final ArrayDeque<Queued> queue = new ArrayDeque<>();
    private final ArrayDeque<End> ends = new ArrayDeque<>();

    /** Where the next read begins. The changes between the {@link #place} and the cursor are in the queue. */
    private final LogCursor cursor;

    private Place place;
    private int readBytes = MAX_READ_BYTES / 4;
    private long queuedBytes;
    private LogCursor.@Nullable Bounds log;
    private boolean isAtEnd;
    private @Nullable SourceRead reading;
    private boolean isReadStale;
    private long askedMs = NEVER;
    private long retryMs = NEVER;
    private long currentMs = NEVER;
    private String failure = "";
    private @Nullable Halt halt;

    /** The most recent gap that a read has found. It is copied to {@link #place} when the view reaches the missing offsets. */
    private @Nullable Gap readGap;

    /** The end offset of the read that found {@link #readGap}. */
    private long readGapEnd;

    SourcePartition(int index, Place place) {
        this.index = index;
        this.place = place;
        this.cursor = new LogCursor(place.offset(), place.leaderEpoch());
    }

    Place place() {
        return place;
    }

    /** Returns the latest time whose records the view's store is known to reflect. */
    long currentMs() {
        return currentMs;
    }

    long askedMs() {
        return askedMs;
    }

    long queuedBytes() {
        return queuedBytes;
    }

    LogCursor.@Nullable Bounds log() {
        return log;
    }

    @Nullable
    Halt halt() {
        return halt;
    }

    /** Returns what the partition is waiting for, or an empty string. */
    String hindrance() {
        if (!failure.isEmpty()) {
            return "partition " + index + " of the source cannot be read: " + failure;
        }
        boolean awaitsTransaction = log != null && isAtEnd && log.stableEnd() < log.highWatermark();
        return awaitsTransaction ? "partition " + index + " of the source has an open transaction" : "";
    }

    boolean isAtEnd() {
        return isAtEnd;
    }

    /** Returns true if all records of the partition have been derived, and a read waits for more. */
    boolean isIdle() {
        return queue.isEmpty()
                && halt == null
                && reading != null
                && reading.waits()
                && log != null
                && !log.isEndUnknown()
                && log.highWatermark() == place.offset();
    }

    /** Notes that an {@linkplain #isIdle idle} partition still had no further record at this time. */
    void onUnchanged(long atMs) {
        currentMs = Math.max(currentMs, atMs);
    }

    boolean isReadingBacklog() {
        return reading != null && !reading.waits();
    }

    boolean mayRead(long maxQueuedBytes, long nowMs) {
        return reading == null && nowMs >= retryMs && queuedBytes < maxQueuedBytes;
    }

    SourceRead beginRead(long maxHeapBytes, long nowMs) {
        SourceRead read = needsComparison
                ? new SourceRead(index, comparedOffset, -1, MIN_READ_BYTES, 1, false)
                : new SourceRead(index, cursor.offset(), cursor.leaderEpoch(), readBytes, maxHeapBytes, isAtEnd);
        reading = read;
        isReadStale = false;
        askedMs = nowMs;
        return read;
    }

    /** Returns false if the result is of no use, because a halt has dropped the changes before it, or because it has other columns. */
    boolean endRead(SourceRead read) {
        reading = null;
        return !isReadStale && read.offset() == (needsComparison ? comparedOffset : cursor.offset());
    }

    void onFailure(String cause, long nowMs) {
        failure = cause;
        isAtEnd = false;
        retryMs = nowMs + cursor.onFailure().delayMs();
        readBytes = MIN_READ_BYTES; // A read of an unreachable leader holds its memory until it times out.
    }

    /** @param gap null unless compaction has removed records from the range of this read */
    void onChanges(SourceRead read, SourceRead.Changes found, @Nullable Gap gap, long nowMs, long wallMs) {
        if (gap != null) {
            readGap = gap;
            readGapEnd = found.nextOffset();
        }
        cursor.resetBackoff();
        failure = "";
        halt = found.changes().isEmpty() ? null : halt;
        long bytes = 0;
        for (Change change : found.changes()) {
            queue.add(new Queued(change, nowMs, nowMs + waitMs(change, wallMs)));
            bytes += change.heapBytes();
        }
        queuedBytes += bytes;
        // Records beyond the heap limit are fetched again, so reads shrink until they fit.
        readBytes = Math.clamp(
                bytes >= read.maxHeapBytes() ? readBytes / 2 : readBytes * 5L / 4, MIN_READ_BYTES, MAX_READ_BYTES);
        cursor.moveTo(found.next().offset(), found.next().leaderEpoch());
        log = found.log();
        isAtEnd = cursor.offset() >= found.log().stableEnd();
        acceptsGaps &= !isAtEnd;
        if (!found.log().isEndUnknown()) {
            if (ends.size() == MAX_ENDS) {
                ends.removeLast();
            }
            ends.add(new End(found.log().highWatermark(), found.askedMs()));
        }
        passHiddenRecords();
    }

    private static long waitMs(Change change, long wallMs) {
        return change.action() instanceof Change.Put put && put.oldId() != null
                ? Math.clamp(LATE_DELETION_MS - (wallMs - change.stamp().timestampMs()), REORDER_MS, LATE_DELETION_MS)
                : REORDER_MS;
    }

    @Nullable
    Change head() {
        return queue.isEmpty() ? null : queue.element().change;
    }

    /** Moves past the {@link #head}, which is now part of a batch. */
    void advance() {
        Change change = queue.remove().change;
        queuedBytes -= change.heapBytes();
        place = new Place(
                change.offset() + 1, change.leaderEpoch(), change.stamp().timestampMs(), place.gap());
        truncationFrom = ViewStore.IDS;
        halt = null;
        passHiddenRecords();
    }

    /**
     * Skips the offsets that have no visible record, and updates the position's gap. Below {@link #readGapEnd}, transaction markers and
     * aborted records also count as a gap. That can reject a valid row, but never accepts a stale one.
     */
    private void passHiddenRecords() {
        Change next = head();
        long nextOffset = next == null ? cursor.offset() : next.offset();
        Gap gap = place.offset() < Math.min(nextOffset, readGapEnd) ? readGap : place.gap();
        if (gap != null) {
            place = place.with(gap.at(nextOffset, place.timestampMs(), next == null ? null : next.stamp()));
        }
        if (next == null && cursor.offset() > place.offset()) {
            place = new Place(cursor.offset(), cursor.leaderEpoch(), place.timestampMs(), place.gap());
        }
    }

    /** Call this when the store has everything before the {@link #place}. */
    void settle() {
        while (!ends.isEmpty() && ends.element().offset <= place.offset()) {
            currentMs = Math.max(currentMs, ends.remove().atMs);
        }
    }

    /** Returns true if this partition has no record left that precedes another's head. If both wait, the older record goes first. */
    boolean hasPassedHeadOf(SourcePartition other, long nowMs) {
        Queued waiting = other.queue.element();
        Stamp stamp = waiting.change.stamp();
        Change own = head();
        return currentMs >= waiting.dueMs
                || (own == null ? place.timestampMs() : own.stamp().timestampMs()) - REORDER_MS > stamp.timestampMs()
                || (own != null && own.stamp().hides(stamp) && nowMs >= waiting.readMs + REORDER_MS);
    }

    /** Halts the partition. It still retries periodically, because a missing schema or replica may arrive. */
    void haltFor(Halt reason, long nowMs) {
        continueAt(place);
        halt = reason;
        retryMs = nowMs + HALT_RETRY_MS;
    }

    /** Drops what was read from the former topic. */
    void onOtherTopic(boolean compares) {
        continueAt(place);
        needsComparison = compares;
        comparedOffset = place.offset() - 1;
    }

    /** Drops what was decoded for the former columns. */
    void onOtherColumns() {
        continueAt(place);
        isReadStale = true;
    }

    void retryNow() {
        retryMs = NEVER;
    }

    void continueAt(Place next) {
        place = next.with(place.gap());
        readGapEnd = 0;
        cursor.moveTo(next.offset(), next.leaderEpoch());
        queue.clear();
        ends.clear();
        queuedBytes = 0;
        isAtEnd = false;
        halt = null;
    }
}
