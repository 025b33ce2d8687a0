// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A coordinator's record batches that wait to be appended to its log, each with the replies to send when it is durable.
 * Only the first batch can be in flight. New records join the last batch if it has room and is not in flight.
 */
final class WriteQueue<A, F> {

    /** A response that is held back until a batch is durable. */
    record HeldReply<A>(long ticket, A answer) {}

    /** One record batch, with the replies and callbacks that wait until it is durable. */
    static final class Unit<A, F> {
        private final long id;
        private final Batch batch;
        private final List<EncodedRecord> gathered;
        private final List<HeldReply<A>> replies = new ArrayList<>();
        private final List<F> followUps = new ArrayList<>();
        private final long journalStart;
        private long journalEnd;
        private long sizeBytes;
        private long lingerUntilMs = Long.MAX_VALUE;

        private Unit(long id, Batch batch, List<EncodedRecord> gathered, long journalStart) {
            this.id = id;
            this.batch = batch;
            this.gathered = gathered;
            this.journalStart = journalStart;
        }

        long id() {
            return id;
        }

        Batch batch() {
            return batch instanceof Batch.Records first
                    ? new Batch.Records(first.producerId(), first.producerEpoch(), first.timestampMs(), gathered)
                    : batch;
        }

        List<HeldReply<A>> replies() {
            return replies;
        }

        List<F> followUps() {
            return followUps;
        }

        long journalStart() {
            return journalStart;
        }

        long journalEnd() {
            return journalEnd;
        }
    }

    /** The send time of a batch that must not linger: a time that is always in the past. */
    static final long AT_ONCE = Long.MIN_VALUE;

    private final ArrayDeque<Unit<A, F>> units = new ArrayDeque<>();
    private long nextBatchId;
    private boolean inFlight;
    private long queuedBytes;

    WriteQueue(long firstBatchId) {

        this.nextBatchId = firstBatchId;
    }

    long nextBatchId() {
        return nextBatchId;
    }

    /** Returns true if no batch is queued or in flight, so all writes are durable. */
    boolean idle() {
        return units.isEmpty();
    }

    long queuedBytes() {
        return queuedBytes;
    }

    /**
     * Queues the records that one event has produced. They all go into the same batch.
     *
     * @param maxBatchBytes the records join the last queued batch only if it stays within this size
     * @param lingerUntilMs the time until which the records may wait for others to share their batch
     */
    void addRecords(Batch.Records added, int maxBatchBytes, long journalStart, long journalEnd, long lingerUntilMs) {
        long bytes = added.sizeBytes();
        Unit<A, F> last = openTail();
        if (last == null || !joins(last, added) || last.sizeBytes + bytes > maxBatchBytes) {
            last = append(added, journalStart);
        }
        last.lingerUntilMs = Math.min(last.lingerUntilMs, lingerUntilMs);
        last.gathered.addAll(added.records());
        last.sizeBytes += bytes;
        last.journalEnd = journalEnd;
        queuedBytes += bytes;
    }

    private boolean joins(Unit<A, F> last, Batch.Records added) {
        return last.batch instanceof Batch.Records first
                && first.producerId() == added.producerId()
                && first.producerEpoch() == added.producerEpoch();
    }

    void addMarker(Batch.Marker marker, long journalStart, long journalEnd) {
        append(marker, journalStart).journalEnd = journalEnd;
        stopLingering();
    }

    private Unit<A, F> append(Batch batch, long journalStart) {
        Unit<A, F> unit = new Unit<>(nextBatchId++, batch, new ArrayList<>(), journalStart);
        units.addLast(unit);
        return unit;
    }

    /** Returns the last batch, or null if it is in flight or there is none. */
    private @Nullable Unit<A, F> openTail() {
        boolean onlyBatchIsInFlight = inFlight && units.size() == 1;
        return onlyBatchIsInFlight ? null : units.peekLast();
    }

    /**
     * Attaches replies and follow-up callbacks to the last queued batch, so that they wait until it is durable. The
     * queue must not be empty.
     */
    void holdLast(List<HeldReply<A>> replies, List<F> followUps) {
        Unit<A, F> last = units.getLast();
        last.replies.addAll(replies);
        last.followUps.addAll(followUps);
    }

    /** Ends the linger time of the last batch, because a request waits for it. */
    void stopLingering() {
        units.getLast().lingerUntilMs = AT_ONCE;
    }

    /**
     * Returns the next batch to write. Returns null if one is in flight, none is queued, or the only one still lingers.
     */
    @Nullable
    Unit<A, F> startNext(long nowMs) {
        if (inFlight || units.isEmpty() || nowMs < lingerUntilMs()) {
            return null;
        }
        inFlight = true;
        return units.getFirst();
    }

    /** Returns the end of the first batch's linger time. It does not linger if another batch is queued. */
    private long lingerUntilMs() {
        return units.size() == 1 ? units.getFirst().lingerUntilMs : AT_ONCE;
    }

    /** Returns the time at which to call {@link #startNext} again, after it returned null. */
    long wakeAtMs() {
        return inFlight || units.isEmpty() ? Long.MAX_VALUE : lingerUntilMs();
    }

    /**
     * Removes and returns the batch in flight, when its append has completed. Returns null if the id does not match,
     * which happens if the partition was reloaded since the append began.
     */
    @Nullable
    Unit<A, F> settle(long batchId) {
        Unit<A, F> head = units.peekFirst();
        if (!inFlight || head == null || head.id != batchId) {
            return null;
        }
        inFlight = false;
        queuedBytes -= head.sizeBytes;
        return units.removeFirst();
    }

    /** Removes and returns all queued batches. */
    List<Unit<A, F>> drain() {
        List<Unit<A, F>> all = List.copyOf(units);
        units.clear();
        queuedBytes = 0;
        return all;
    }
}
