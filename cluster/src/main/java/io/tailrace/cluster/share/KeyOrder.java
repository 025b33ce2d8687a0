// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Makes a share group deliver the records of each key one at a time, in offset order. The next record of a key is
 * unblocked only when the previous one is finished and that state is durable. Otherwise a new leader could redeliver a
 * record after later records of its key.
 */
final class KeyOrder {

    /**
     * The maximum number of records whose keys are tracked for ordering; this many take a few megabytes. Later records
     * are not read until earlier ones are finished.
     */
    static final int MAX_RECORDS = 20_000;

    private final NavigableMap<Long, Long> keys = new TreeMap<>();
    private final Map<Long, ArrayDeque<Long>> lines = new HashMap<>();
    private List<Long> done = new ArrayList<>();
    private List<Long> beingWritten = new ArrayList<>();
    private long knownTo;

    KeyOrder(long startOffset) {
        knownTo = startOffset;
    }

    /** Returns the first offset whose key is not known. */
    long knownTo() {
        return knownTo;
    }

    void knowTo(long offset) {
        knownTo = Math.max(knownTo, offset);
    }

    boolean isFull() {
        return keys.size() >= MAX_RECORDS;
    }

    /** Adds a record after all others. Returns true if no earlier record of its key is pending. */
    boolean add(long offset, long key) {
        keys.put(offset, key);
        ArrayDeque<Long> line = lines.computeIfAbsent(key, first -> new ArrayDeque<>(1));
        line.addLast(offset);
        return line.size() == 1;
    }

    /** Marks records as finished (acknowledged or archived); both offsets are inclusive. */
    void done(long first, long last) {
        done.addAll(keys.subMap(first, last + 1).keySet());
    }

    /**
     * Called when a write of the share-partition's state starts. That write covers the records that have finished so
     * far.
     */
    void writing() {
        beingWritten.addAll(done);
        done = new ArrayList<>();
    }

    void notWritten() {
        done.addAll(beingWritten);
        beingWritten = new ArrayList<>();
    }

    /**
     * Called when the state write that began with {@link #writing} is durable. Returns the offsets of the records that
     * are now unblocked.
     */
    List<Long> written() {
        List<Long> next = new ArrayList<>();
        for (Long offset : beingWritten) {
            Long key = keys.remove(offset);
            ArrayDeque<Long> line = key == null ? null : lines.get(key);
            if (key != null && line != null) {
                boolean first = offset.equals(line.peekFirst());
                line.remove(offset);
                if (line.isEmpty()) {
                    lines.remove(key);
                } else if (first) {
                    next.add(line.getFirst());
                }
            }
        }
        beingWritten = new ArrayList<>();
        // A record in this list may itself be finished already. Its successor with the same key is then unblocked by
        // the next state write, which makes that fact durable.
        return next;
    }
}
