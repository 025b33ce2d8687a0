// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.util.Arrays;
import java.util.function.IntBinaryOperator;

/**
 * Caches the first entry of each page of an {@link OffsetIndex}, so that a search reads one page however long the index is. Searches fill
 * it as they go. It takes 8 bytes for each page, which is 4 KiB for a gigabyte of small batches.
 *
 * <p>The shard and the thread that runs a {@link SegmentPrefetch} share it without a lock. That is safe because a slot is either 0 or has
 * its final value. An index that is truncated must use a new instance.
 */
final class PageStarts {

    static final PageStarts NONE = new PageStarts(new int[0]);

    private static final int ENTRIES_PER_PAGE = IndexPage.PAGE_BYTES / OffsetIndex.ENTRY_BYTES;
    private static final int FIELDS = OffsetIndex.ENTRY_BYTES / Integer.BYTES;

    /** The fields of the first entries, from the second page on; 0 if a field is not known. */
    private final int[] slots;

    private PageStarts(int[] slots) {
        this.slots = slots;
    }

    /** Returns this cache, or a larger copy if it has no room for an index with that many entries. */
    PageStarts withRoomFor(int entries) {
        int length = laterPages(entries) * FIELDS;
        return length <= slots.length ? this : new PageStarts(Arrays.copyOf(slots, length));
    }

    /**
     * Returns the first entry in which a field is above a value, or {@code entries} if there is none.
     *
     * @param field {@link OffsetIndex#OFFSET} or {@link OffsetIndex#POSITION}
     * @param index reads a field of an entry, given the entry's number and the field
     */
    int firstAbove(int entries, int field, long value, IntBinaryOperator index) {
        int first = ENTRIES_PER_PAGE
                * Bisection.first(laterPages(entries), before -> start(before + 1, field, index) > value);
        int count = Math.min(ENTRIES_PER_PAGE, entries - first);
        return first + Bisection.first(count, entry -> index.applyAsInt(first + entry, field) > value);
    }

    private int start(int page, int field, IntBinaryOperator index) {
        int at = (page - 1) * FIELDS;
        int known = slots[at + field / Integer.BYTES];
        if (known != 0) {
            return known;
        }
        for (int i = 0; i < FIELDS; i++) {
            slots[at + i] = index.applyAsInt(page * ENTRIES_PER_PAGE, i * Integer.BYTES);
        }
        return slots[at + field / Integer.BYTES];
    }

    /** Returns the number of pages after the first. */
    private static int laterPages(int entries) {
        return Math.max(0, entries - 1) / ENTRIES_PER_PAGE;
    }
}
