// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Caches the file positions of the offsets at which recent appends began and recent reads ended. Caught-up consumers
 * and the high watermark ask for exactly these offsets, so they need no index lookup.
 *
 * <p>For each pair (offset, position), the batches before the position end at or below the offset, and later batches
 * start at or above it.
 */
final class PositionHints {

    private static final int MAX_HINTS = 16;

    /** The initial capacity is small, because most logs are rarely used. */
    private static final int INITIAL_HINTS = 2;

    private long @Nullable [] pairs;
    private int next;

    void add(long offset, long position) {
        long[] slots = pairs;
        if (slots == null) {
            slots = new long[2 * INITIAL_HINTS];
            pairs = slots;
        } else if (next == 0 && slots.length < 2 * MAX_HINTS) {
            next = slots.length; // all slots are in use, so double the array and continue in its new half
            slots = Arrays.copyOf(slots, 2 * slots.length);
            pairs = slots;
        }
        slots[next] = offset;
        slots[next + 1] = position;
        next = (next + 2) % slots.length;
    }

    /** Returns the position of the first batch at or after {@code offset}, or -1 if it is not cached. */
    long positionOf(long offset) {
        long[] slots = pairs;
        if (slots != null) {
            for (int i = 0; i < slots.length; i += 2) {
                if (slots[i] == offset && slots[i + 1] > 0) {
                    return slots[i + 1];
                }
            }
        }
        return -1;
    }

    /** Returns the highest cached file position whose offset is at most {@code offset}, or 0 if there is none. */
    long floor(long offset) {
        long[] slots = pairs;
        long best = 0;
        if (slots != null) {
            for (int i = 0; i < slots.length; i += 2) {
                if (slots[i] <= offset && slots[i + 1] > best) {
                    best = slots[i + 1];
                }
            }
        }
        return best;
    }

    void clear() {
        pairs = null;
        next = 0;
    }
}
