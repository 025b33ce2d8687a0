// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.nio.ByteBuffer;

/** Signed numbers of variable length, as in Avro and in Protobuf's message index. */
final class ZigZag {

    private ZigZag() {}

    static long read(ByteBuffer in) {
        long bits = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            if (!in.hasRemaining()) {
                throw new InvalidDataException("the data ends too early");
            }
            byte next = in.get();
            bits |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return (bits >>> 1) ^ -(bits & 1);
            }
        }
        throw new InvalidDataException("a number is longer than 10 bytes");
    }

    static void write(long value, PayloadBuffer out) {
        long bits = (value << 1) ^ (value >> 63);
        for (; (bits & ~0x7fL) != 0; bits >>>= 7) {
            out.write((int) bits | 0x80);
        }
        out.write((int) bits);
    }
}
