// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A pool of buffers for batches. Allocating such a buffer costs more than filling it. It runs only on the client's
 * context.
 */
final class Buffers {

    /** The maximum number of free buffers of each size. */
    private static final int SPARE = 4;

    private static final int SMALLEST_BITS = 12;
    private static final int LARGEST_BITS = 20;

    private final Deque<ByteBuffer>[] spare;

    @SuppressWarnings({"unchecked", "rawtypes"}) // Java has no arrays of generic types
    Buffers() {
        spare = new Deque[LARGEST_BITS + 1];
        for (int bits = SMALLEST_BITS; bits <= LARGEST_BITS; bits++) {
            spare[bits] = new ArrayDeque<>(SPARE);
        }
    }

    /** Returns a buffer with at least this capacity. */
    ByteBuffer take(int bytes) {
        int bits = Math.max(SMALLEST_BITS, Integer.SIZE - Integer.numberOfLeadingZeros(bytes - 1));
        if (bits > LARGEST_BITS) {
            return ByteBuffer.allocate(bytes);
        }
        ByteBuffer used = spare[bits].poll();
        return used == null ? ByteBuffer.allocate(1 << bits) : used.clear();
    }

    /** Returns a buffer to the pool. The caller must not use it afterwards. */
    void giveBack(ByteBuffer used) {
        int bits = Integer.numberOfTrailingZeros(used.capacity());
        if (Integer.bitCount(used.capacity()) == 1
                && bits >= SMALLEST_BITS
                && bits <= LARGEST_BITS
                && spare[bits].size() < SPARE) {
            spare[bits].add(used);
        }
    }
}
