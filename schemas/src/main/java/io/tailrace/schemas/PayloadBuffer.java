// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.io.ByteArrayOutputStream;

/** A growing payload that can discard its end, so that an encoder can try another branch of a union. */
final class PayloadBuffer extends ByteArrayOutputStream {

    void truncate(int size) {
        count = size;
    }

    void writeLittleEndian(long value, int bytes) {
        for (int i = 0; i < bytes; i++) {
            write((int) (value >>> (8 * i)));
        }
    }
}
