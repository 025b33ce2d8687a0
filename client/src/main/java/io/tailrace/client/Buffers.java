// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/** Buffers for batches, used again, as new ones of that size cost more than what is written into them. On the client's context only. */
final class Buffers {

    /** Kept of each size. */
    private static final int SPARE = 4;

    private static final int SMALLEST_BITS = 12;
    private static final int LARGEST_BITS = 20;

    private final Deque<ByteBuffer>[] spare;

    @SuppressWarnings({"unchecked", "rawtypes"}) // there are no arrays of generic types
    Buffers() {
        spare = new Deque[LARGEST_BITS + 1];
        for (int bits = SMALLEST_BITS; bits <= LARGEST_BITS; bits++) {
            spare[bits] = new ArrayDeque<>(SPARE);
        }
    }

    /** With room for that many bytes at least. */
    ByteBuffer take(int bytes) {
        int bits = Math.max(SMALLEST_BITS, Integer.SIZE - Integer.numberOfLeadingZeros(bytes - 1));
        if (bits > LARGEST_BITS) {
            return ByteBuffer.allocate(bytes);
        }
        ByteBuffer used = spare[bits].poll();
        return used == null ? ByteBuffer.allocate(1 << bits) : used.clear();
    }

    /** The buffer is no longer read or written. */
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
