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
 * block   := crc i32, first child i32 (-1 in a leaf), end of the entries i16, entry*, padding, restart{15}
 * entry   := varlong (offset - previous offset) * 2                          for the term of the previous entry
 *          | varlong shared bytes * 2 + 1, length u8, bytes, varlong (offset - first offset of the run)
 * restart := position i16 (0 if unused), number of the entry i16
 * </pre>
 *
 * <p>The entry at a restart shares no bytes, so a search can begin there. Version 1 has no restarts.
 */
final class Block {

    static final int BYTES = 4096;
    static final int LEAF = -1;

    private static final int FIRST_CHILD = 4;
    private static final int END = 8;
    private static final int ENTRIES = 10;
    private static final int MAX_ENTRY_BYTES = 2 + 1 + Term.MAX_BYTES + 10;
    private static final int RESTART_INTERVAL_BYTES = 256;
    private static final int MAX_RESTARTS = BYTES / RESTART_INTERVAL_BYTES - 1;
    private static final int RESTART_BYTES = 4;
    private static final int RESTARTS = BYTES - MAX_RESTARTS * RESTART_BYTES;

    private final byte[] bytes = new byte[BYTES];
    private final ByteBuffer fields = ByteBuffer.wrap(bytes);
    private final byte[] term = new byte[Term.PADDED_BYTES];
    private long baseOffset;
    private int position = ENTRIES;
    private int end;
    private int restarts;

    /** The number of entries before the cursor. */
    private int passed;

    private int termLength;
    private long offset;
    private boolean repeatsTerm;

    /** Creates a block to {@link #read} into. */
    Block() {}

    /** Creates a block to {@link #add} to, for a run that starts at this offset. */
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

    /** Returns true if the current entry is stored as a further offset of the previous entry's term. */
    boolean repeatsTerm() {
        return repeatsTerm;
    }

    /** Compares the current entry with another one. */
    int compareTo(byte[] otherTerm, int otherLength, long otherOffset) {
        int order = Arrays.compareUnsigned(term, 0, termLength, otherTerm, 0, otherLength);
        return order != 0 ? order : Long.compare(offset, otherOffset);
    }

    /** Compares the current entries of two blocks. */
    int compareTo(Block other) {
        int length = Math.min(termLength, other.termLength);
        int common = Term.commonLength(term, 0, other.term, 0, length);
        int order = common < length
                ? Byte.compareUnsigned(term[common], other.term[common])
                : termLength - other.termLength;
        return order != 0 ? order : Long.compare(offset, other.offset);
    }

    /** Loads a block, and puts the cursor before its first entry. */
    void read(DiskFile file, Run run, int number) {
        baseOffset = run.from();
        if (!load(file, number, run.hasRestarts())) {
            throw damaged(number, "the key index file " + run.name());
        }
    }

    /** Like {@link #read}, for a block of the unfinished run for which this block was created. */
    void readBack(DiskFile file, int number) {
        if (!load(file, number, true)) {
            throw damaged(number, "a new key index file");
        }
    }

    private static StorageException damaged(int number, String file) {
        return new StorageException(StorageException.Kind.CORRUPT, "block " + number + " of " + file + " is damaged");
    }

    /** Returns false if the block is incomplete or fails its checksum. */
    private boolean load(DiskFile file, int number, boolean hasRestarts) {
        if (file.read(fields.clear(), (long) number * BYTES) != BYTES || fields.getInt(0) != checksum(number)) {
            return false;
        }
        end = fields.getShort(END);
        restarts = hasRestarts ? MAX_RESTARTS : 0;
        while (restarts > 0 && fields.getShort(slot(restarts)) == 0) {
            restarts--;
        }
        moveTo(0);
        return true;
    }

    /** Puts the cursor before the last restart that is not greater than an entry, or before the first entry. */
    void seek(byte[] wantedTerm, long wantedOffset) {
        int low = 0;
        for (int high = restarts; low < high; ) {
            int middle = (low + high + 1) >>> 1;
            moveTo(middle);
            next();
            if (compareTo(wantedTerm, wantedTerm.length, wantedOffset) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        moveTo(low);
    }

    /** Returns the last child of an inner node that starts at or before an entry, or its first child. */
    int childFor(byte[] wantedTerm, long wantedOffset) {
        seek(wantedTerm, wantedOffset);
        int child = passed;
        while (next() && compareTo(wantedTerm, wantedTerm.length, wantedOffset) <= 0) {
            child = passed - 1;
        }
        return fields.getInt(FIRST_CHILD) + child;
    }

    /** Puts the cursor before the entry at a restart. Restarts count from 1, and 0 stands for the first entry. */
    private void moveTo(int restart) {
        position = restart == 0 ? ENTRIES : fields.getShort(slot(restart));
        passed = restart == 0 ? 0 : fields.getShort(slot(restart) + Short.BYTES);
    }

    private static int slot(int restart) {
        return RESTARTS + (restart - 1) * RESTART_BYTES;
    }

    /** Moves to the next entry. Returns false after the last one. */
    boolean next() {
        if (position >= end) {
            return false;
        }
        long head = getVarlong();
        repeatsTerm = (head & 1) == 0;
        if (repeatsTerm) {
            offset += head >>> 1;
        } else {
            int shared = (int) (head >>> 1);
            int added = bytes[position++];
            System.arraycopy(bytes, position, term, shared, added);
            position += added;
            termLength = shared + added;
            offset = baseOffset + getVarlong();
        }
        passed++;
        return true;
    }

    boolean isEmpty() {
        return position == ENTRIES;
    }

    boolean isFull() {
        return RESTARTS - position < MAX_ENTRY_BYTES;
    }

    /**
     * Appends an entry that is greater than all before it. Its term is {@code length} bytes of {@code source}, which must have
     * {@link Term#PADDED_BYTES} from {@code start}.
     */
    void add(byte[] source, int start, int length, long nextOffset) {
        int shared = 0;
        boolean isRepeated = false;
        if (position >= (restarts + 1) * RESTART_INTERVAL_BYTES) {
            restarts++;
            fields.putShort(slot(restarts), (short) position).putShort(slot(restarts) + Short.BYTES, (short) passed);
        } else if (!isEmpty()) {
            shared = Term.commonLength(term, 0, source, start, Math.min(termLength, length));
            isRepeated = shared == length && shared == termLength;
        }
        if (isRepeated) {
            putVarlong((nextOffset - offset) << 1);
        } else {
            int added = length - shared;
            putVarlong((long) shared << 1 | 1);
            bytes[position++] = (byte) added;
            System.arraycopy(source, start + shared, bytes, position, added);
            position += added;
            putVarlong(nextOffset - baseOffset);
            System.arraycopy(source, start + shared, term, shared, added);
            termLength = length;
        }
        offset = nextOffset;
        passed++;
    }

    /** Writes the added entries, and empties this block. */
    void write(DiskFile file, int number, int firstChild) {
        fields.clear().putInt(FIRST_CHILD, firstChild).putShort(END, (short) position);
        fields.putInt(0, checksum(number));
        file.write(fields, (long) number * BYTES);
        fields.clear();
        Arrays.fill(bytes, (byte) 0);
        restarts = 0;
        moveTo(0);
    }

    /** Returns the checksum of the block. It includes the block's number and run, so that a block in the wrong place counts as damaged. */
    private int checksum(int number) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, FIRST_CHILD, BYTES - FIRST_CHILD);
        return (int) crc.getValue() ^ number ^ Long.hashCode(baseOffset * BYTES);
    }

    private void putVarlong(long value) {
        long rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            bytes[position++] = (byte) (rest | 0x80);
        }
        bytes[position++] = (byte) rest;
    }

    private long getVarlong() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes[position++];
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }
}
