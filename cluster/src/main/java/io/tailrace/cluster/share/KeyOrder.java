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
 * Delivers records of one key one at a time, in offset order. A record counts as finished only when that state is written.
 * Otherwise the next leader would deliver it again, after later records of its key.
 */
final class KeyOrder {

    /** Records of which it is known at most: some megabytes. What lies behind is not looked at before others are done with. */
    static final int MOST = 20_000;

    private final NavigableMap<Long, Long> keys = new TreeMap<>();
    private final Map<Long, ArrayDeque<Long>> lines = new HashMap<>();
    private List<Long> done = new ArrayList<>();
    private List<Long> beingWritten = new ArrayList<>();
    private long knownTo;

    KeyOrder(long startOffset) {
        knownTo = startOffset;
    }

    /** The first offset whose key is not known. */
    long knownTo() {
        return knownTo;
    }

    void knowTo(long offset) {
        knownTo = Math.max(knownTo, offset);
    }

    boolean isFull() {
        return keys.size() >= MOST;
    }

    /** One more record, behind all others. Returns whether it is its turn. */
    boolean add(long offset, long key) {
        keys.put(offset, key);
        ArrayDeque<Long> line = lines.computeIfAbsent(key, first -> new ArrayDeque<>(1));
        line.addLast(offset);
        return line.size() == 1;
    }

    /** These records are not delivered again; both offsets are inclusive. */
    void done(long first, long last) {
        done.addAll(keys.subMap(first, last + 1).keySet());
    }

    /** What is done so far is about to be written. */
    void writing() {
        beingWritten.addAll(done);
        done = new ArrayList<>();
    }

    void notWritten() {
        done.addAll(beingWritten);
        beingWritten = new ArrayList<>();
    }

    /** The pending state is written. Returns the records that may be delivered now. */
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
        // One that is done with itself follows with the next writing.
        return next;
    }
}
