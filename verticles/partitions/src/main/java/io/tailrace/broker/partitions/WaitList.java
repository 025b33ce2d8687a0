// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.Arrays;

/**
 * The reads that wait at one partition. Adding and removing take constant time, because the last read takes the place
 * of a removed one.
 */
final class WaitList {

    private static final ParkedRead[] NO_READS = {};
    private static final int[] NO_PARTS = {};

    private ParkedRead[] reads = NO_READS;
    private int[] parts = NO_PARTS;
    private int size;

    int size() {
        return size;
    }

    ParkedRead read(int place) {
        return reads[place];
    }

    /**
     * Adds a waiting read. Returns its index in this list; {@link ParkedRead#moved} is called if that index changes.
     *
     * @param part the index of this list's partition among the partitions of the read
     */
    int add(ParkedRead read, int part) {
        if (size == reads.length) {
            reads = Arrays.copyOf(reads, Math.max(2, size * 2));
            parts = Arrays.copyOf(parts, Math.max(2, size * 2));
        }
        reads[size] = read;
        parts[size] = part;
        return size++;
    }

    @SuppressWarnings("NullAway") // the null is stored at index size, which is never read
    void remove(int place) {
        size--;
        if (place < size) {
            reads[place] = reads[size];
            parts[place] = parts[size];
            reads[place].moved(parts[place], place);
        }
        reads[size] = null;
    }
}
