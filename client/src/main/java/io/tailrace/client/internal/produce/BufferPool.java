// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A pool of buffers for batches. Allocating such a buffer costs more than filling it. It runs only on the client's
 * context.
 */
final class BufferPool {

    /** The maximum number of free buffers of each size. */
    private static final int MAX_FREE = 4;

    private static final int MIN_BITS = 12;
    private static final int MAX_BITS = 20;

    private final Deque<ByteBuffer>[] free;

    @SuppressWarnings({"unchecked", "rawtypes"}) // Java has no arrays of generic types
    BufferPool() {
        free = new Deque[MAX_BITS + 1];
        for (int bits = MIN_BITS; bits <= MAX_BITS; bits++) {
            free[bits] = new ArrayDeque<>(MAX_FREE);
        }
    }

    /** Returns a buffer with at least this capacity. */
    ByteBuffer take(int bytes) {
        int bits = Math.max(MIN_BITS, Integer.SIZE - Integer.numberOfLeadingZeros(bytes - 1));
        if (bits > MAX_BITS) {
            return ByteBuffer.allocate(bytes);
        }
        ByteBuffer used = free[bits].poll();
        return used == null ? ByteBuffer.allocate(1 << bits) : used.clear();
    }

    /** Returns a buffer to the pool. The caller must not use it afterwards. */
    void giveBack(ByteBuffer used) {
        int bits = Integer.numberOfTrailingZeros(used.capacity());
        if (Integer.bitCount(used.capacity()) == 1
                && bits >= MIN_BITS
                && bits <= MAX_BITS
                && free[bits].size() < MAX_FREE) {
            free[bits].add(used);
        }
    }
}
