// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A key or key prefix as the index compares it. A long key is stored as its first bytes and a hash, which bounds the size of an entry.
 *
 * @param isPrefix whether all terms that start with these bytes match
 */
@SuppressWarnings("ArrayRecordComponent") // terms are compared by their bytes, never by equals
record Term(byte[] bytes, boolean isPrefix) {

    private static final int MAX_PREFIX_BYTES = 96;

    static final int MAX_BYTES = MAX_PREFIX_BYTES + Integer.BYTES;

    static byte[] ofKey(ByteBuffer key) {
        if (key.remaining() <= MAX_PREFIX_BYTES) {
            return head(key);
        }
        CRC32C hash = new CRC32C();
        hash.update(key.duplicate());
        return ByteBuffer.allocate(MAX_BYTES)
                .put(head(key))
                .putInt((int) hash.getValue())
                .array();
    }

    /** Returns the terms of a query in ascending order, so that neighbours share block reads. */
    static List<Term> of(KeyQuery query) {
        return Stream.concat(
                        query.keys().stream().map(key -> new Term(ofKey(key), false)),
                        query.prefixes().stream().map(prefix -> new Term(head(prefix), true)))
                .sorted(Comparator.comparing(Term::bytes, Arrays::compareUnsigned))
                .toList();
    }

    private static byte[] head(ByteBuffer key) {
        byte[] bytes = new byte[Math.min(key.remaining(), MAX_PREFIX_BYTES)];
        key.get(key.position(), bytes);
        return bytes;
    }

    /** Returns the greatest stored term that matches. */
    byte[] last() {
        if (!isPrefix) {
            return bytes;
        }
        byte[] last = Arrays.copyOf(bytes, MAX_BYTES);
        Arrays.fill(last, bytes.length, MAX_BYTES, (byte) 0xff);
        return last;
    }

    boolean matches(byte[] stored, int length) {
        return (isPrefix ? length >= bytes.length : length == bytes.length)
                && Arrays.equals(stored, 0, bytes.length, bytes, 0, bytes.length);
    }
}
