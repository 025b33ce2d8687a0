// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.durable;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Objects;
import java.util.RandomAccess;

/** Messages that are ranges of one array. Each takes 8 bytes of heap, so that an append can have a million. */
public final class PackedMessages extends AbstractList<ByteBuffer> implements RandomAccess {

    private final byte[] bytes;

    /** The start and the length of each message. */
    private int[] ranges = new int[8];

    private int size;

    public PackedMessages(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Adds a message. Call this only before the list is shared. */
    public void addRange(int start, int length) {
        if (2 * size == ranges.length) {
            ranges = Arrays.copyOf(ranges, 2 * ranges.length);
        }
        ranges[2 * size] = start;
        ranges[2 * size + 1] = length;
        size++;
    }

    @Override
    public ByteBuffer get(int index) {
        Objects.checkIndex(index, size);
        return ByteBuffer.wrap(bytes, ranges[2 * index], ranges[2 * index + 1]).slice();
    }

    @Override
    public int size() {
        return size;
    }
}
