// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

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
final class PartitionQueue {

    /** The producer id and epoch; brokers count sequences for each. */
    record Identity(long producerId, short epoch) {}

    /**
     * Records that are written together, or not at all.
     *
     * @param deadlineMs until when it is tried
     */
    record Batch(Identity identity, int baseSequence, long deadlineMs, List<Outgoing> records) {}

    private final TopicPartition partition;
    private final Deque<Outgoing> waiting = new ArrayDeque<>();
    private int maxBatchBytes;
    private @Nullable Identity identity;
    private int nextSequence;
    private @Nullable Batch sending;
    private List<Outgoing> cancelled = new ArrayList<>();
    private boolean isOnItsWay;

    /** Whether a broker may have the batch. */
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

    /** Whether there is something that may go out once this writer has an identity. */
    boolean isIdle() {
        return sending == null && !waiting.isEmpty();
    }

    boolean hasIdentity() {
        return isIdentified;
    }

    /** Starts at sequence 0 for a new identity, and continues for a known one. */
    void identify(Identity mine) {
        if (!mine.equals(identity)) {
            identity = mine;
            nextSequence = 0;
        }
        isIdentified = true;
    }

    /** The next batch waits for {@link #identify}. */
    void identifyAgain() {
        isIdentified = false;
    }

    /** The batch to send now: the one that is to be sent again, else the next one; null if there is none, or if one is on its way. */
    @Nullable
    Batch next(long deadlineMs) {
        if (isOnItsWay) {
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
        isOnItsWay = sending != null;
        return sending;
    }

    /** Without those that are cancelled. */
    private List<Outgoing> wanted(List<Outgoing> records) {
        if (records.stream().noneMatch(Outgoing::isCancelled)) {
            return records;
        }
        List<Outgoing> wanted = new ArrayList<>();
        records.forEach(record -> (record.isCancelled() ? cancelled : wanted).add(record));
        return wanted;
    }

    /** Records that were left out since the last call, because their senders cancelled them. */
    List<Outgoing> takeCancelled() {
        List<Outgoing> all = cancelled;
        if (!all.isEmpty()) {
            cancelled = new ArrayList<>();
        }
        return all;
    }

    /** A broker may have the batch from now on. */
    void sent() {
        isSent = true;
    }

    /** How many of those that wait fit in a batch: one at least. */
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

    /** The batch did not get through, and is to be sent again. */
    void again() {
        isOnItsWay = false;
    }

    /** The batch is in the log. */
    List<Outgoing> written() {
        Batch done = take();
        nextSequence = after(done.baseSequence(), done.records().size());
        return done.records();
    }

    /** The broker has refused the batch for good, and nothing of it is in the log. */
    List<Outgoing> refused() {
        return take().records();
    }

    /** The batch's outcome is unknown, or the broker has lost the sequence. Later records are written with a new identity. */
    List<Outgoing> lost() {
        identity = null;
        isIdentified = false;
        return take().records();
    }

    /**
     * The broker finds the batch too large: halves from now on.
     *
     * @return false if it is of one record only, which stays where it is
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

    /** There is no going on: all that waits. */
    List<Outgoing> abandon() {
        List<Outgoing> records = List.copyOf(waiting);
        waiting.clear();
        return records;
    }

    /** Nothing is written any more: all that waits, and what is on its way. */
    List<Outgoing> close() {
        List<Outgoing> records = new ArrayList<>(sending == null ? List.of() : sending.records());
        sending = null;
        records.addAll(abandon());
        return records;
    }

    private Batch take() {
        Batch mine = sending;
        if (mine == null) {
            throw new IllegalStateException("no batch of " + partition + " is on its way");
        }
        sending = null;
        isOnItsWay = false;
        return mine;
    }

    /** Sequence numbers begin at 0 again after the greatest. */
    private static int after(int sequence, int records) {
        return (int) ((sequence + (long) records) & Integer.MAX_VALUE);
    }
}
