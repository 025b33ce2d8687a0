// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import java.util.ArrayDeque;

/**
 * Rolls back changes that were applied before they were durable.
 *
 * <p>A record is applied at once, so that the next request sees it, but the log may still reject it. So each change of
 * a {@link JournaledMap} or {@link JournaledCell} adds its inverse here. Marks are positions in the journal. Durable
 * changes are dropped from the front, and rejected ones are undone from the back. The journal holds only changes in
 * flight, and records nothing during a replay.
 */
public final class UndoJournal {

    /** Restores one value. */
    interface Undo {
        void undo();
    }

    private final ArrayDeque<Undo> entries = new ArrayDeque<>();
    private long forgotten;
    private boolean recording;
    private long heapBytes;

    /** Starts recording changes. */
    void startRecording() {
        recording = true;
    }

    void note(Undo undo) {
        if (recording) {
            entries.addLast(undo);
        }
    }

    /**
     * Returns true if changes are being recorded for rollback. If not, journaled maps and cells can skip allocating an
     * undo action.
     */
    boolean recording() {
        return recording;
    }

    /** Returns the position after the last change. */
    long mark() {
        return forgotten + entries.size();
    }

    /** Drops the entries before {@code mark}, whose changes are durable. */
    void forgetBefore(long mark) {
        while (forgotten < mark) {
            entries.removeFirst();
            forgotten++;
        }
    }

    /** Undoes all changes from {@code mark} on, newest first. */
    void rollBackTo(long mark) {
        while (mark() > mark) {
            entries.removeLast().undo();
        }
    }

    /**
     * Returns the estimated heap size of the entries of all {@link JournaledMap}s that use this journal and have a
     * weigher.
     */
    long heapBytes() {
        return heapBytes;
    }

    void addHeapBytes(long bytes) {
        heapBytes += bytes;
    }
}
