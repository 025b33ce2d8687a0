// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The entries that are not in a {@link Run} yet. */
final class RecentKeys {

    /** The heap of a tree node, a term's array header and an empty list of offsets. */
    private static final int KEY_OVERHEAD_BYTES = 96;

    private final NavigableMap<byte[], Offsets> byTerm = new TreeMap<>(Arrays::compareUnsigned);
    private long heapBytes;

    private static final class Offsets {
        private long[] values = new long[1];
        private int size;
    }

    long heapBytes() {
        return heapBytes;
    }

    void add(byte[] term, long offset) {
        Offsets offsets = byTerm.computeIfAbsent(term, absent -> new Offsets());
        if (offsets.size == 0) {
            heapBytes += KEY_OVERHEAD_BYTES + term.length;
        } else if (offsets.size == offsets.values.length) {
            heapBytes += (long) offsets.size * Long.BYTES;
            offsets.values = Arrays.copyOf(offsets.values, offsets.size * 2);
        }
        offsets.values[offsets.size++] = offset;
    }

    void search(Lookup lookup, KeyQuery query) {
        for (Term term : lookup.terms()) {
            for (Offsets offsets :
                    byTerm.subMap(term.bytes(), true, term.last(), true).values()) {
                int start = indexOf(offsets, query.from());
                int end = indexOf(offsets, query.until());
                for (int i = 0; i < Math.min(end - start, query.limit()); i++) {
                    lookup.offer(offsets.values[query.newestFirst() ? end - 1 - i : start + i]);
                }
            }
        }
    }

    /** Returns the index of the first value that is not below the offset. */
    private static int indexOf(Offsets offsets, long offset) {
        int found = Arrays.binarySearch(offsets.values, 0, offsets.size, offset);
        return found >= 0 ? found : -found - 1;
    }

    void writeTo(RunWriter writer) {
        byTerm.forEach((term, offsets) -> {
            for (int i = 0; i < offsets.size; i++) {
                writer.add(term, term.length, offsets.values[i]);
            }
        });
    }
}
