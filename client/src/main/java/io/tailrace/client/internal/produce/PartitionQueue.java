// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The records that wait for one partition, and its one batch in flight. A retry keeps its sequence number, so the broker detects
 * the duplicate. Pure.
 */
public final class PartitionQueue {

    /** The producer id and epoch; brokers count sequences for each. */
    public record Identity(long producerId, short epoch) {}

    /**
     * Records that are written atomically.
     *
     * @param deadlineMs the time after which the batch is no longer retried
     */
    record Batch(Identity identity, int baseSequence, long deadlineMs, List<Outgoing> records) {}

    private final TopicPartition partition;
    private final Deque<Outgoing> waiting = new ArrayDeque<>();
    private int maxBatchBytes;
    private @Nullable Identity identity;
    private int nextSequence;
    private @Nullable Batch sending;
    private List<Outgoing> cancelled = new ArrayList<>();
    private boolean isInFlight;

    /** True if a broker may have received the batch. */
    private boolean isSent;

    private boolean isIdentified;

    PartitionQueue(TopicPartition partition, int maxBatchBytes) {
        this.partition = partition;
        this.maxBatchBytes = maxBatchBytes;
    }

    TopicPartition partition() {
        return partition;
    }

    void add(Outgoing record) {
        waiting.add(record);
    }

    /** Returns true if records are waiting and there is no current batch. */
    boolean isIdle() {
        return sending == null && !waiting.isEmpty();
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

    /** Returns the batch to retry, or else a new batch. Returns null if there is none, or if a batch is in flight. */
    @Nullable
    Batch next(long deadlineMs) {
        if (isInFlight) {
            return null;
        }
        if (sending != null && !isSent) {
            List<Outgoing> wanted = wanted(sending.records());
            if (wanted.size() < sending.records().size()) {
                sending = wanted.isEmpty()
                        ? null
                        : new Batch(sending.identity(), sending.baseSequence(), sending.deadlineMs(), wanted);
            }
        }
        if (sending == null && isIdentified && identity != null && !waiting.isEmpty()) {
            int count = fitting();
            List<Outgoing> records = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                records.add(waiting.remove());
            }
            List<Outgoing> wanted = wanted(records);
            sending = wanted.isEmpty() ? null : new Batch(identity, nextSequence, deadlineMs, wanted);
            isSent = false;
        }
        isInFlight = sending != null;
        return sending;
    }

    /** Returns the records that are not cancelled, and keeps the others for {@link #takeCancelled}. */
    private List<Outgoing> wanted(List<Outgoing> records) {
        if (records.stream().noneMatch(Outgoing::isCancelled)) {
            return records;
        }
        List<Outgoing> wanted = new ArrayList<>();
        records.forEach(record -> (record.isCancelled() ? cancelled : wanted).add(record));
        return wanted;
    }

    /** Returns the cancelled records that were removed since the previous call. */
    List<Outgoing> takeCancelled() {
        List<Outgoing> all = cancelled;
        if (!all.isEmpty()) {
            cancelled = new ArrayList<>();
        }
        return all;
    }

    /** Notes that a broker may have received the batch. */
    void sent() {
        isSent = true;
    }

    /** Returns how many waiting records fit into a batch, which is at least one. */
    private int fitting() {
        int count = 0;
        int bytes = 0;
        for (Outgoing record : waiting) {
            bytes += record.sizeBytes;
            if (count > 0 && bytes > maxBatchBytes) {
                break;
            }
            count++;
        }
        return count;
    }

    /** Makes the current batch available for a retry. */
    void again() {
        isInFlight = false;
    }

    /** Removes the current batch after the broker has acknowledged it, and advances the sequence. */
    List<Outgoing> written() {
        Batch done = take();
        nextSequence = after(done.baseSequence(), done.records().size());
        return done.records();
    }

    /** Removes the current batch after the broker has rejected it permanently. The sequence stays. */
    List<Outgoing> refused() {
        return take().records();
    }

    /**
     * Removes the current batch when its outcome is unknown or the broker has lost the sequence. Later records need a
     * new producer id or epoch.
     */
    List<Outgoing> lost() {
        identity = null;
        isIdentified = false;
        return take().records();
    }

    /**
     * Requeues a batch that was too large for the broker, and halves the size of later batches.
     *
     * @return false if the batch has a single record; it then stays the current batch
     */
    boolean split() {
        if (sending == null || sending.records().size() < 2) {
            return false;
        }
        List<Outgoing> records = take().records();
        maxBatchBytes = records.stream().mapToInt(record -> record.sizeBytes).sum() / 2;
        for (int i = records.size() - 1; i >= 0; i--) {
            waiting.addFirst(records.get(i));
        }
        return true;
    }

    /** Removes and returns all waiting records. */
    List<Outgoing> abandon() {
        List<Outgoing> records = List.copyOf(waiting);
        waiting.clear();
        return records;
    }

    /** Removes and returns all records, including the current batch. */
    List<Outgoing> close() {
        List<Outgoing> records = new ArrayList<>(sending == null ? List.of() : sending.records());
        sending = null;
        records.addAll(abandon());
        return records;
    }

    private Batch take() {
        Batch mine = sending;
        if (mine == null) {
            throw new IllegalStateException("no batch of " + partition + " is in flight");
        }
        sending = null;
        isInFlight = false;
        return mine;
    }

    /** Returns the sequence after these records. It wraps from {@code Integer.MAX_VALUE} to 0. */
    private static int after(int sequence, int records) {
        return (int) ((sequence + (long) records) & Integer.MAX_VALUE);
    }
}
