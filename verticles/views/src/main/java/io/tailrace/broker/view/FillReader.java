// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.cluster.bus.LogCursor;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the source backwards for a {@link Fill}. Logs are read forwards, so it reads a <i>window</i> of offsets that ends at the fill's
 * position, and then hands out its changes from the last to the first. A window that outgrows its memory loses its start.
 *
 * <p>Between windows it rests for as long as it has worked. A fill is not urgent, and the view's readers must apply all that it writes.
 */
final class FillReader {

    private static final int READ_BYTES = 256 << 10;
    private static final long FIRST_SPAN = 256;
    private static final long MAX_SPAN = 1 << 16;

    /** A window that has waited for a failed partition must not cause an equally long rest. */
    private static final long MAX_REST_MS = 2_000;

    /** An idle view is polled only this often, so a shorter rest would last as long. */
    private static final long MIN_REST_MS = 100;

    private final Fill fill;
    private final ArrayDeque<Change> window = new ArrayDeque<>();
    private final LogCursor cursor = new LogCursor(0, -1);

    /** The window has all changes from this offset to the cursor. It is -1 between windows. */
    private long from = -1;

    private long until;

    /**
     * The source offset that the view must reach before the window is used. Between two reads, compaction can remove a row's current record,
     * while the window holds an older one with the same stamp. The newer record that caused the removal lies below this offset, so the
     * view replaces the row before the older record could fill it.
     */
    private long awaitedOffset;

    private long span = FIRST_SPAN;
    private long logStart;
    private long windowBytes;
    private @Nullable SourceRead reading;
    private boolean isReadStale;
    private long retryMs = SourcePartition.NEVER;
    private long workingSinceMs = SourcePartition.NEVER;
    private String failure = "";

    FillReader(Fill fill) {
        this.fill = fill;
    }

    long queuedBytes() {
        return windowBytes;
    }

    /** Returns what the fill waits for, or an empty text. */
    String hindrance() {
        return failure.isEmpty() ? "" : "partition " + fill.partition() + " of the source cannot be read: " + failure;
    }

    /** Drops what has been read, because the fill, the columns or the source have changed. */
    void reset() {
        window.clear();
        windowBytes = 0;
        from = -1;
        logStart = 0;
        workingSinceMs = SourcePartition.NEVER;
        isReadStale = reading != null;
        failure = "";
    }

    /** Returns the next read, or null. It needs one {@link #onRead}. */
    @Nullable
    SourceRead beginRead(List<SourcePartition> partitions, long maxHeapBytes, long nowMs) {
        if (from < 0 && workingSinceMs != SourcePartition.NEVER && nowMs - workingSinceMs >= MIN_REST_MS) {
            retryMs = nowMs + Math.min(nowMs - workingSinceMs, MAX_REST_MS);
            workingSinceMs = SourcePartition.NEVER;
        }
        if (!fill.isReading() || reading != null || nowMs < retryMs) {
            return null;
        }
        if (from < 0) {
            workingSinceMs = workingSinceMs == SourcePartition.NEVER ? nowMs : workingSinceMs;
            until = Math.min(
                    fill.until(), partitions.get(fill.partition()).place().offset());
            startAt(Math.max(logStart, until - span));
        }
        reading = isWhole()
                ? null
                : new SourceRead(fill.partition(), cursor.offset(), -1, READ_BYTES, maxHeapBytes, false, until);
        return reading;
    }

    private void startAt(long offset) {
        from = Math.min(offset, until);
        awaitedOffset = 0;
        cursor.moveTo(from, -1);
    }

    void onRead(SourceRead read, SourceRead.Result result, long nowMs) {
        reading = null;
        if (isReadStale) {
            isReadStale = false;
        } else if (result instanceof SourceRead.Changes found && found.nextOffset() > read.offset()) {
            onChanges(found, read.maxHeapBytes());
        } else if (result instanceof SourceRead.OutOfRange log && log.logStart() > read.offset()) {
            reset();
            logStart = log.logStart();
        } else {
            if (!(result instanceof SourceRead.Failed)) {
                reset(); // The view's own position may have moved back meanwhile.
            }
            failure = result instanceof SourceRead.Failed it ? it.cause() : "it ends before the view's position";
            retryMs = nowMs + cursor.onFailure().delayMs();
        }
    }

    private void onChanges(SourceRead.Changes found, long maxBytes) {
        failure = "";
        cursor.resetBackoff();
        cursor.moveTo(found.nextOffset(), -1);
        if (found.hasGap() && !window.isEmpty()) {
            awaitedOffset = found.log().stableEnd();
        }
        for (Change change : found.changes()) {
            if (change.offset() < until) {
                window.add(change);
                windowBytes += change.heapBytes();
            }
        }
        while (windowBytes > maxBytes && window.size() > 1) {
            Change oldest = window.removeFirst();
            windowBytes -= oldest.heapBytes();
            from = oldest.offset() + 1;
        }
        if (isWhole()) {
            long offsets = until - from;
            span = Math.clamp(windowBytes < maxBytes / 2 ? 2 * offsets : offsets * 7 / 8, 1, MAX_SPAN);
        }
    }

    /** Returns true if the window is completely read, and the view has reached {@link #awaitedOffset} or the end of the source. */
    boolean isReady(List<SourcePartition> partitions) {
        if (!isWhole()) {
            return false;
        }
        SourcePartition source = partitions.get(fill.partition());
        return source.place().offset() >= awaitedOffset || source.isIdle();
    }

    private boolean isWhole() {
        return from >= 0 && cursor.offset() >= until;
    }

    /** Returns the newest change of a whole window, and moves the fill's position before it. Returns null if more must be read. */
    @Nullable
    Change next(int partitions) {
        if (!isWhole()) {
            return null;
        }
        Change change = window.pollLast();
        if (change != null) {
            windowBytes -= change.heapBytes();
            fill.onHandled(change.offset());
        } else if (from > logStart) {
            fill.onHandled(from);
            from = -1;
        } else {
            fill.onPartitionDone(partitions);
            reset();
        }
        return change;
    }
}
