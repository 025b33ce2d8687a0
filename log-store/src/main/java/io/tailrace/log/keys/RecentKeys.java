// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The entries that are not in a {@link Run} yet. They lie in flat arrays, in offset order, as an object for each key would dominate the
 * cost of indexing. They are sorted by term only when a search or a write needs that.
 */
final class RecentKeys {

    /** The bytes that one entry takes in {@link #starts}, {@link #offsets} and {@link #order}. */
    private static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

    /** The minimum number of entries for a radix sort. Fewer are sorted by insertion. */
    private static final int MIN_RADIX_ENTRIES = 24;

    /** The buckets of the radix sort: one for the terms that have no further byte, then one for each value of a byte. */
    private static final int BUCKETS = 257;

    /** The term of entry i is from {@code starts[i]} to before {@code starts[i + 1]}. */
    private byte[] terms = new byte[0];

    private int[] starts = new int[1];
    private long[] offsets = new long[0];
    private int size;

    /** Indexes into the entry arrays, in the order of key and offset. It covers the first {@link #sorted} entries. */
    private int[] order = new int[0];

    private int sorted;

    /** Returns an upper bound for the heap that the arrays take. A full array grows by half, so a third of it may be unused. */
    long heapBytes() {
        return (starts[size] + (long) size * ENTRY_BYTES) * 3 / 2;
    }

    /** Adds the key that has this position and length in a buffer. Offsets must ascend. */
    void add(ByteBuffer buffer, int position, int length, long offset) {
        if (size == offsets.length) {
            offsets = Arrays.copyOf(offsets, size + size / 2 + 1);
            starts = Arrays.copyOf(starts, offsets.length + 1);
        }
        int start = starts[size];
        if (start + Term.PADDED_BYTES > terms.length) {
            terms = Arrays.copyOf(terms, start + start / 2 + Term.PADDED_BYTES);
        }
        offsets[size++] = offset;
        starts[size] = start + Term.write(buffer, position, length, terms, start);
    }

    void search(Lookup lookup, KeyQuery query) {
        sort();
        for (Term term : lookup.terms()) {
            byte[] last = term.last();
            int start = rank(term.bytes(), 0, term.bytes().length, query.from(), sorted);
            int end = rank(last, 0, last.length, query.until(), sorted);
            int count = term.isPrefix() ? end - start : Math.min(end - start, query.limit());
            for (int i = 0; i < count; i++) {
                int entry = order[query.newestFirst() ? end - 1 - i : start + i];
                lookup.offer(terms, starts[entry], starts[entry + 1] - starts[entry], offsets[entry]);
            }
        }
    }

    /** Returns all entries in ascending order. No entry may be added while they are read. */
    RunWriter.Entries entries() {
        sort();
        return new RunWriter.Entries() {
            private int next;

            @Override
            public boolean fill(Block leaf) {
                for (; next < size && !leaf.isFull(); next++) {
                    int entry = order[next];
                    leaf.add(terms, starts[entry], starts[entry + 1] - starts[entry], offsets[entry]);
                }
                return next < size;
            }
        };
    }

    /** Returns how many of the first {@code count} sorted entries are less than a term and offset. */
    private int rank(byte[] term, int start, int end, long offset, int count) {
        int low = 0;
        for (int high = count; low < high; ) {
            int middle = (low + high) >>> 1;
            int entry = order[middle];
            int comparison = Arrays.compareUnsigned(terms, starts[entry], starts[entry + 1], term, start, end);
            if (comparison < 0 || (comparison == 0 && offsets[entry] < offset)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Sorts the new entries, and merges them into {@link #order} from the back. */
    private void sort() {
        if (sorted == size) {
            return;
        }
        int[] added = new int[size - sorted];
        for (int i = 0; i < added.length; i++) {
            added[i] = sorted + i;
        }
        radixSort(added, new int[added.length], 0, added.length, 0);
        if (order.length < size) {
            order = Arrays.copyOf(order, offsets.length);
        }
        int left = sorted;
        for (int i = added.length - 1; i >= 0; i--) {
            int entry = added[i];
            if (left > 0) {
                int before = rank(terms, starts[entry], starts[entry + 1], offsets[entry], left);
                System.arraycopy(order, before, order, before + i + 1, left - before);
                left = before;
            }
            order[left + i] = entry;
        }
        sorted = size;
    }

    /** Sorts entries whose terms have {@code equalBytes} in common. It is stable, so equal terms stay in offset order. */
    private void radixSort(int[] entries, int[] spare, int from, int to, int equalBytes) {
        if (to - from < MIN_RADIX_ENTRIES) {
            insertionSort(entries, from, to);
            return;
        }
        int depth = commonBytes(entries, from, to, equalBytes);
        int[] ends = distribute(entries, spare, from, to, depth);
        for (int bucket = 1; bucket < BUCKETS; bucket++) {
            if (ends[bucket] - ends[bucket - 1] > 1) {
                radixSort(entries, spare, ends[bucket - 1], ends[bucket], depth + 1);
            }
        }
    }

    /** Returns the length of the common prefix of some entries. */
    private int commonBytes(int[] entries, int from, int to, int equalBytes) {
        int common = Term.MAX_BYTES;
        for (int i = from + 1; i < to && common > equalBytes; i++) {
            common = Math.min(common, mismatch(entries[from], entries[i]));
        }
        return common;
    }

    /** Sorts entries by the byte at one depth, and returns the end of each bucket. */
    private int[] distribute(int[] entries, int[] spare, int from, int to, int depth) {
        int[] next = new int[BUCKETS + 1];
        for (int i = from; i < to; i++) {
            next[bucket(entries[i], depth) + 1]++;
        }
        next[0] = from;
        for (int bucket = 1; bucket < BUCKETS; bucket++) {
            next[bucket] += next[bucket - 1];
        }
        for (int i = from; i < to; i++) {
            spare[next[bucket(entries[i], depth)]++] = entries[i];
        }
        System.arraycopy(spare, from, entries, from, to - from);
        return next;
    }

    private void insertionSort(int[] entries, int from, int to) {
        for (int i = from + 1; i < to; i++) {
            int entry = entries[i];
            int place = i;
            for (; place > from && isLess(entry, entries[place - 1]); place--) {
                entries[place] = entries[place - 1];
            }
            entries[place] = entry;
        }
    }

    private boolean isLess(int entry, int other) {
        int depth = mismatch(entry, other);
        return bucket(entry, depth) < bucket(other, depth);
    }

    /** Returns the first depth at which two terms differ, or at which one ends. */
    private int mismatch(int entry, int other) {
        int length = Math.min(starts[entry + 1] - starts[entry], starts[other + 1] - starts[other]);
        return Term.commonLength(terms, starts[entry], terms, starts[other], length);
    }

    private int bucket(int entry, int depth) {
        int position = starts[entry] + depth;
        return position < starts[entry + 1] ? Byte.toUnsignedInt(terms[position]) + 1 : 0;
    }
}
