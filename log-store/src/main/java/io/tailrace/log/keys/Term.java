// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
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

    /** The room that an array must have from the start of a term, because {@link #commonLength} reads whole words. */
    static final int PADDED_BYTES = Math.ceilDiv(MAX_BYTES, Long.BYTES) * Long.BYTES;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private static final Comparator<Term> ORDER = (a, b) -> Arrays.compareUnsigned(a.bytes, b.bytes);

    /** Writes the term of the key that has this position and length in a buffer, and returns the term's length. */
    static int write(ByteBuffer buffer, int position, int length, byte[] target, int start) {
        buffer.get(position, target, start, Math.min(length, MAX_PREFIX_BYTES));
        if (length <= MAX_PREFIX_BYTES) {
            return length;
        }
        CRC32C hash = new CRC32C();
        hash.update(buffer.slice(position, length));
        ByteBuffer.wrap(target).putInt(start + MAX_PREFIX_BYTES, (int) hash.getValue());
        return MAX_BYTES;
    }

    /**
     * Returns the length of the common prefix of two terms, up to {@code maxLength}. For short terms this is faster than
     * {@link Arrays#mismatch}. Both arrays must have {@link #PADDED_BYTES} from the start of their term.
     */
    static int commonLength(byte[] one, int oneStart, byte[] other, int otherStart, int maxLength) {
        for (int i = 0; i < maxLength; i += Long.BYTES) {
            long difference = (long) WORDS.get(one, oneStart + i) ^ (long) WORDS.get(other, otherStart + i);
            if (difference != 0) {
                return Math.min(maxLength, i + Long.numberOfLeadingZeros(difference) / Byte.SIZE);
            }
        }
        return maxLength;
    }

    /** Returns the terms of a query in ascending order, so that neighbours share block reads. */
    static List<Term> of(KeyQuery query) {
        List<Term> terms = new ArrayList<>();
        for (ByteBuffer key : query.keys()) {
            byte[] term = new byte[MAX_BYTES];
            terms.add(new Term(Arrays.copyOf(term, write(key, key.position(), key.remaining(), term, 0)), false));
        }
        for (ByteBuffer prefix : query.prefixes()) {
            terms.add(new Term(head(prefix), true));
        }
        terms.sort(ORDER);
        return terms;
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
