// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The controller's queue of metadata records that the log has not committed yet, in order, together with the replies
 * that wait for them.
 */
final class Outbox {

    /**
     * The target size of one metadata log entry. Changes are added until it is reached, so an entry exceeds it by at
     * most one atomic change.
     */
    static final int ENTRY_BYTES = 256 << 10;

    /** The reply to a request, sent once all earlier decisions are committed. */
    record Answer(long requestId, ControllerReply reply) {}

    private final Deque<Object> waiting = new ArrayDeque<>();
    private final List<Answer> covered = new ArrayList<>();
    private byte @Nullable [] inFlight;
    private long bytes;

    void add(List<byte[]> units) {
        for (byte[] unit : units) {
            waiting.add(unit);
            bytes += unit.length;
        }
    }

    void add(Answer answer) {
        waiting.add(answer);
    }

    /** Returns the size of the queued metadata records, without those of the log entry that is being written. */
    long bytes() {
        return bytes;
    }

    /** Returns true if no log entry is being written. */
    boolean isIdle() {
        return inFlight == null;
    }

    boolean isInFlight(byte[] entry) {
        return Arrays.equals(inFlight, entry);
    }

    /**
     * Removes and returns the replies at the head of the queue. No uncommitted record precedes them, so they can be
     * sent now. Call it only while no log entry is being written.
     */
    List<Answer> answersInFront() {
        List<Answer> answers = new ArrayList<>();
        takeAnswers(answers);
        return answers;
    }

    /**
     * Combines queued metadata records into the next log entry, or returns empty if none are queued. Call it only while
     * no log entry is being written.
     */
    Optional<byte[]> nextEntry() {
        List<byte[]> units = new ArrayList<>();
        int length = 0;
        while (length < ENTRY_BYTES && waiting.peek() instanceof byte[] unit) {
            waiting.remove();
            units.add(unit);
            length += unit.length;
            takeAnswers(covered);
        }
        bytes -= length;
        inFlight = units.isEmpty() ? null : MetadataRecordCodec.entry(units);
        return Optional.ofNullable(inFlight);
    }

    /** Marks the entry in flight as committed, and returns the replies that waited for it. */
    List<Answer> settled() {
        List<Answer> answers = List.copyOf(covered);
        covered.clear();
        inFlight = null;
        return answers;
    }

    /** Empties the outbox, and returns all waiting replies in order. */
    List<Answer> clear() {
        List<Answer> answers = new ArrayList<>(settled());
        for (Object item : waiting) {
            if (item instanceof Answer answer) {
                answers.add(answer);
            }
        }
        waiting.clear();
        bytes = 0;
        return answers;
    }

    private void takeAnswers(List<Answer> into) {
        while (waiting.peek() instanceof Answer answer) {
            waiting.remove();
            into.add(answer);
        }
    }
}
