// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The records that wait for one partition, and its batches in flight. Pure.
 *
 * <p>A batch keeps its sequence numbers in every attempt, so the broker detects duplicates and gaps. Three rules keep
 * the order with several batches in flight:
 *
 * <ul>
 *   <li>Batches overlap only after an acknowledgement, because a broker accepts any sequence from a producer that it
 *       does not know yet. Any failure returns the queue to one batch at a time.
 *   <li>An error is final only for a batch that was in flight alone. Otherwise another batch may have caused it, and
 *       the batch is retried.
 *   <li>A batch that a broker may have stored never gets other sequence numbers, and no other batch gets its numbers.
 * </ul>
 */
public final class PartitionQueue {

    /** The producer id and epoch; brokers count sequences for each. */
    public record Identity(long producerId, short epoch) {}

    /** Records that are written atomically. */
    static final class Batch {

        private final Identity identity;
        private final int baseSequence;
        private final long deadlineMs;
        private final List<Outgoing> records;
        private final int sizeBytes;
        private boolean isInFlight;

        /** The attempts that a broker may have received, and has not rejected for certain. */
        private int openAttempts;

        /** @param deadlineMs the time after which the batch is no longer retried */
        Batch(Identity identity, int baseSequence, long deadlineMs, List<Outgoing> records) {
            this.identity = identity;
            this.baseSequence = baseSequence;
            this.deadlineMs = deadlineMs;
            this.records = records;
            int bytes = 0;
            for (Outgoing record : records) {
                bytes += record.sizeBytes;
            }
            this.sizeBytes = bytes;
        }

        Identity identity() {
            return identity;
        }

        int baseSequence() {
            return baseSequence;
        }

        List<Outgoing> records() {
            return records;
        }

        /** Returns an upper bound for the size of the records. */
        int sizeBytes() {
            return sizeBytes;
        }

        /** Notes that a broker may have received the batch. */
        void sent() {
            openAttempts++;
            records.forEach(Outgoing::sent);
        }

        private boolean mayBeStored() {
            return openAttempts > 0;
        }

        /** Returns the sequence of the record with this index. It wraps from {@code Integer.MAX_VALUE} to 0. */
        private int sequence(int index) {
            return (baseSequence + index) & Integer.MAX_VALUE;
        }

        /** Returns a part of this batch. A broker that may have stored the whole may have stored the part. */
        private Batch slice(int from, int to) {
            Batch part = new Batch(identity, sequence(from), deadlineMs, records.subList(from, to));
            part.openAttempts = openAttempts;
            return part;
        }
    }

    /** Records that have left the queue without an acknowledgement. */
    record Failure(List<Outgoing> records, Throwable cause) {}

    /** Brokers detect a duplicate only among the last five batches of a producer. */
    static final int MAX_IN_FLIGHT = 5;

    /** The shared failure of cancelled records. No sender sees it, because each has cancelled its subscription. */
    private static final CancellationException CANCELLED = new CancellationException("the send was cancelled");

    private final TopicPartition partition;
    private final long deliveryTimeoutMs;
    private final Consumer<Throwable> renounce;
    private final Deque<Outgoing> waiting = new ArrayDeque<>();

    /** The batches that have sequence numbers but no outcome yet, oldest first. */
    private final List<Batch> batches = new ArrayList<>();

    private final Deque<Failure> failures = new ArrayDeque<>(1);
    private int maxBatchBytes;
    private long waitingBytes;
    private boolean isLingering;
    private @Nullable Identity identity;
    private boolean isIdentified;
    private int nextSequence;
    private int inFlight;

    /** The number of batches that may be in flight: one, or {@link #MAX_IN_FLIGHT}. */
    private int window = 1;

    /** True if no other batch was in flight at any time during the latest attempt. */
    private boolean isAlone;

    /** @param renounce called with the cause when this partition can no longer use its producer id and epoch */
    PartitionQueue(TopicPartition partition, int maxBatchBytes, long deliveryTimeoutMs, Consumer<Throwable> renounce) {
        this.partition = partition;
        this.maxBatchBytes = maxBatchBytes;
        this.deliveryTimeoutMs = deliveryTimeoutMs;
        this.renounce = renounce;
    }

    TopicPartition partition() {
        return partition;
    }

    /**
     * Queues a record. Returns true if it begins or fills a batch, so that the queue may have become ready.
     *
     * @param lingers true if a batch that the record begins waits until it is full, or until {@link #endLinger}
     */
    boolean add(Outgoing record, boolean lingers) {
        boolean wasFull = isFull();
        if (waiting.isEmpty()) {
            isLingering = lingers;
        }
        waiting.add(record);
        waitingBytes += record.sizeBytes;
        return waiting.size() == 1 || (!wasFull && isFull());
    }

    void endLinger() {
        isLingering = false;
    }

    private boolean isFull() {
        return waitingBytes >= maxBatchBytes;
    }

    /**
     * Returns true if a batch can be sent. Only a full batch follows one that is in flight; a smaller one grows until
     * the broker has responded.
     */
    boolean isReady() {
        boolean hasRetry = inFlight < batches.size();
        boolean isDue = isFull() || (batches.isEmpty() && !isLingering);
        return inFlight < window && (hasRetry || (isDue && !waiting.isEmpty()));
    }

    boolean hasIdentity() {
        return isIdentified;
    }

    /** Sets the producer id and epoch. The sequence restarts at 0 if they have changed. */
    void identify(Identity mine) {
        if (!mine.equals(identity)) {
            identity = mine;
            nextSequence = 0;
        }
        isIdentified = true;
    }

    /**
     * Makes the next batch wait until {@link #identify} is called again, so that the partition is added to the next
     * transaction first.
     */
    void identifyAgain() {
        isIdentified = false;
    }

    /**
     * Returns the oldest batch to retry, or else a new one. The caller must report the outcome of this attempt.
     *
     * @return null if the queue is not ready, lacks an identity, or has only dropped cancelled or expired records
     */
    @Nullable
    Batch next(long nowMs) {
        if (!isReady() || !isIdentified || identity == null) {
            return null;
        }
        if (inFlight == batches.size()) {
            List<Outgoing> records = takeWaiting();
            batches.add(new Batch(identity, nextSequence, nowMs + deliveryTimeoutMs, records));
            nextSequence = last().sequence(records.size());
        }
        if (!last().isInFlight
                && !last().mayBeStored()
                && last().records.stream().anyMatch(Outgoing::isCancelled)) {
            withdrawCancelled();
        }
        for (Batch batch : batches) {
            if (!batch.isInFlight) {
                return start(batch, nowMs);
            }
        }
        return null;
    }

    /** Removes the waiting records that fit into a batch, and at least one. */
    private List<Outgoing> takeWaiting() {
        List<Outgoing> records = new ArrayList<>();
        long bytes = 0;
        do {
            bytes += waiting.element().sizeBytes;
            records.add(waiting.remove());
        } while (!waiting.isEmpty() && bytes + waiting.element().sizeBytes <= maxBatchBytes);
        waitingBytes -= bytes;
        return records;
    }

    /** Removes the cancelled records from the newest batch. In an older one, they would leave a gap. */
    private void withdrawCancelled() {
        Batch batch = removeLast();
        List<Outgoing> cancelled = new ArrayList<>();
        List<Outgoing> wanted = new ArrayList<>();
        batch.records.forEach(record -> (record.isCancelled() ? cancelled : wanted).add(record));
        failures.add(new Failure(cancelled, CANCELLED));
        if (!wanted.isEmpty()) {
            batches.add(new Batch(batch.identity, batch.baseSequence, batch.deadlineMs, wanted));
        }
        nextSequence = batch.sequence(wanted.size());
    }

    private @Nullable Batch start(Batch batch, long nowMs) {
        isAlone = inFlight == 0;
        if (isAlone && nowMs > batch.deadlineMs) {
            dropOldest(new TimeoutException("not confirmed in time by the leader of " + partition), true);
            return null;
        }
        batch.isInFlight = true;
        inFlight++;
        return batch;
    }

    // The outcomes of an attempt

    /**
     * Handles an acknowledgement. Returns false if an older batch has no outcome yet. This one is then retried after
     * it, and acknowledged again as a duplicate, so that senders get their results in order.
     */
    boolean acknowledged(Batch batch) {
        again(batch);
        if (!batch.equals(batches.get(0))) {
            return false;
        }
        batches.remove(0);
        // An idle producer starts with one batch again, because the broker may forget it meanwhile.
        window = batches.isEmpty() && waiting.isEmpty() ? 1 : MAX_IN_FLIGHT;
        return true;
    }

    /** Makes the batch available for a retry. If it was sent, a broker may have stored it. */
    void again(Batch batch) {
        batch.isInFlight = false;
        inFlight--;
        window = 1;
    }

    /** Handles a request that has failed permanently without a response. */
    void failed(Batch batch, Throwable cause) {
        again(batch);
        if (isAlone) {
            dropOldest(cause, true);
        }
    }

    /** Handles an error that is not retriable. The broker has not stored this attempt. */
    void rejected(Batch batch, Errors error, @Nullable String message) {
        again(batch);
        batch.openAttempts--;
        if (!isAlone) {
            return;
        }
        if (error == Errors.MESSAGE_TOO_LARGE && batch.records.size() > 1) {
            splitOldest();
        } else {
            dropOldest(
                    error.exception(message),
                    error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER
                            || error == Errors.UNKNOWN_PRODUCER_ID
                            || error == Errors.INVALID_PRODUCER_EPOCH);
        }
    }

    /** Splits the oldest batch in two, and limits new batches to half its size. Each record keeps its sequence number. */
    private void splitOldest() {
        Batch whole = batches.remove(0);
        int half = whole.records.size() / 2;
        batches.addAll(0, List.of(whole.slice(0, half), whole.slice(half, whole.records.size())));
        maxBatchBytes = Math.min(maxBatchBytes, whole.sizeBytes / 2);
    }

    /**
     * Fails the oldest batch while none is in flight. That leaves a gap in the sequence, so the records of later batches
     * wait for new numbers. Those that a broker may have stored fail too, because a retry could duplicate them.
     *
     * @param isSequenceLost true if the broker's next sequence is unknown, so that all later batches fail
     */
    private void dropOldest(Throwable cause, boolean isSequenceLost) {
        while (!isSequenceLost && batches.size() > 1 && !last().mayBeStored()) {
            requeue(removeLast());
        }
        Batch oldest = batches.remove(0);
        failures.add(new Failure(oldest.records, cause));
        nextSequence = oldest.baseSequence;
        window = 1;
        if (isSequenceLost || oldest.mayBeStored() || !batches.isEmpty()) {
            // Other records must not get the error of a record that the broker has rejected.
            Throwable forOthers = isSequenceLost
                    ? cause
                    : new OutOfOrderSequenceException(
                            "an earlier batch for " + partition + " has failed, and this record may have been written");
            batches.forEach(later -> failures.add(new Failure(later.records, forOthers)));
            batches.clear();
            identity = null;
            isIdentified = false;
            renounce.accept(forOthers);
        }
    }

    private void requeue(Batch batch) {
        for (int i = batch.records.size() - 1; i >= 0; i--) {
            waiting.addFirst(batch.records.get(i));
        }
        waitingBytes += batch.sizeBytes;
    }

    private Batch last() {
        return batches.get(batches.size() - 1);
    }

    private Batch removeLast() {
        return batches.remove(batches.size() - 1);
    }

    /** Removes and returns the oldest failure that the caller has not reported yet, or null. */
    @Nullable
    Failure pollFailure() {
        return failures.poll();
    }

    /** Fails all waiting records. */
    void abandon(Throwable cause) {
        failures.add(new Failure(List.copyOf(waiting), cause));
        waiting.clear();
        waitingBytes = 0;
    }

    /** Fails all records, including those in flight. The caller must report no outcome afterwards. */
    void close(Throwable cause) {
        batches.forEach(batch -> failures.add(new Failure(batch.records, cause)));
        batches.clear();
        abandon(cause);
    }
}
