// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * One node of the B-tree in a {@link Run}, and a cursor over its entries. An entry is a term and an offset; entries are sorted by both.
 * An inner node has the first entry of each child, and its children are consecutive blocks.
 *
 * <pre>
 * block := crc i32, first child i32 (-1 in a leaf), end of the entries i16, entry*
 * entry := varlong (offset - previous offset) * 2                          for the term of the previous entry
 *        | varlong shared bytes * 2 + 1, length u8, bytes, varlong (offset - first offset of the run)
 * </pre>
 */
final class Block {

    static final int BYTES = 4096;
    static final int LEAF = -1;

    private static final int FIRST_CHILD = 4;
    private static final int END = 8;
    private static final int ENTRIES = 10;
    private static final int MAX_ENTRY_BYTES = 2 + 1 + Term.MAX_BYTES + 10;

    private final ByteBuffer bytes = ByteBuffer.allocate(BYTES).position(ENTRIES);
    private final byte[] term = new byte[Term.MAX_BYTES];
    private final long baseOffset;
    private int termLength;
    private long offset;

    Block(long baseOffset) {
        this.baseOffset = baseOffset;
    }

    /** Returns the current entry's term in its first {@link #termLength} bytes. The array is reused. */
    byte[] term() {
        return term;
    }

    int termLength() {
        return termLength;
    }

    long offset() {
        return offset;
    }

    int firstChild() {
        return bytes.getInt(FIRST_CHILD);
    }

    /** Compares the current entry with another one. */
    int compareTo(byte[] otherTerm, int otherLength, long otherOffset) {
        int order = Arrays.compareUnsigned(term, 0, termLength, otherTerm, 0, otherLength);
        return order != 0 ? order : Long.compare(offset, otherOffset);
    }

    /** Loads a block, and puts the cursor before its first entry. */
    void read(DiskFile file, int number) {
        if (file.read(bytes.clear(), (long) number * BYTES) != BYTES || bytes.getInt(0) != checksum(number)) {
            throw new StorageException(StorageException.Kind.CORRUPT, "block " + number + " of a key index is damaged");
        }
        rewind();
    }

    void rewind() {
        bytes.limit(bytes.getShort(END)).position(ENTRIES);
    }

    /** Moves to the next entry. Returns false after the last one. */
    boolean next() {
        if (!bytes.hasRemaining()) {
            return false;
        }
        long head = getVarlong();
        if ((head & 1) == 0) {
            offset += head >>> 1;
        } else {
            int shared = (int) (head >>> 1);
            int added = bytes.get();
            bytes.get(term, shared, added);
            termLength = shared + added;
            offset = baseOffset + getVarlong();
        }
        return true;
    }

    boolean isEmpty() {
        return bytes.position() == ENTRIES;
    }

    boolean isFull() {
        return bytes.remaining() < MAX_ENTRY_BYTES;
    }

    /** Appends an entry that is greater than all before it. */
    void add(byte[] next, int length, long nextOffset) {
        int shared = isEmpty() ? 0 : Arrays.mismatch(term, 0, termLength, next, 0, length);
        if (shared < 0) {
            putVarlong((nextOffset - offset) << 1);
        } else {
            putVarlong((long) shared << 1 | 1);
            bytes.put((byte) (length - shared)).put(next, shared, length - shared);
            putVarlong(nextOffset - baseOffset);
            System.arraycopy(next, shared, term, shared, length - shared);
            termLength = length;
        }
        offset = nextOffset;
    }

    /** Writes the added entries, and empties this block. */
    void write(DiskFile file, int number, int firstChild) {
        bytes.putInt(FIRST_CHILD, firstChild).putShort(END, (short) bytes.position());
        bytes.putInt(0, checksum(number));
        file.write(bytes.clear(), (long) number * BYTES);
        bytes.clear().position(ENTRIES);
    }

    /** Includes the block's place, so that a block in the wrong place counts as damaged. */
    private int checksum(int number) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), FIRST_CHILD, BYTES - FIRST_CHILD);
        return (int) crc.getValue() ^ number ^ Long.hashCode(baseOffset * BYTES);
    }

    private void putVarlong(long value) {
        long rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            bytes.put((byte) (rest | 0x80));
        }
        bytes.put((byte) rest);
    }

    private long getVarlong() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }
}
