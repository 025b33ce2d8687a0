// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.txn;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The aborted transactions with an abort marker in one segment, in the order of the markers. This is the content of its
 * {@code .txnindex} file ({@link AbortedTransaction} has the bytes).
 *
 * <p>A transaction may begin in an earlier segment than it ends, never the other way round. A fetch of {@code [from,
 * to)} therefore searches the segment it starts in and then later ones, until a lookup says it is
 * {@link Lookup#complete}: an entry whose last stable offset is at or beyond {@code to} proves that no later marker
 * concerns the range.
 *
 * <p>Entries are few (one per abort), so they stay in memory while the segment is open and lookups scan them.
 */
public final class AbortedTransactions {

    /**
     * The result of a lookup in one segment.
     *
     * @param transactions the transactions that overlap the range, by first offset
     * @param complete whether later segments can be skipped
     */
    public record Lookup(List<AbortedTransaction> transactions, boolean complete) {

        public static final Lookup NOTHING_YET = new Lookup(List.of(), false);
    }

    private static final Comparator<AbortedTransaction> BY_FIRST_OFFSET =
            Comparator.comparingLong(AbortedTransaction::firstOffset);

    private final ArrayList<AbortedTransaction> entries = new ArrayList<>();

    /**
     * Adds the entry of a marker just appended.
     *
     * @throws IllegalArgumentException if an entry with the same or a later marker already exists
     */
    public void append(AbortedTransaction entry) {
        if (!entries.isEmpty() && entries.getLast().lastOffset() >= entry.lastOffset()) {
            throw new IllegalArgumentException(entry + " does not come after " + entries.getLast());
        }
        entries.add(entry);
    }

    /** Returns the entries that overlap {@code [fromInclusive, toExclusive)}. */
    public Lookup lookup(long fromInclusive, long toExclusive) {
        if (entries.isEmpty()) {
            return Lookup.NOTHING_YET;
        }
        var found = new ArrayList<AbortedTransaction>();
        for (AbortedTransaction entry : entries) {
            if (entry.lastOffset() >= fromInclusive && entry.firstOffset() < toExclusive) {
                found.add(entry);
            }
            if (entry.lastStableOffset() >= toExclusive) {
                found.sort(BY_FIRST_OFFSET);
                return new Lookup(found, true);
            }
        }
        found.sort(BY_FIRST_OFFSET);
        return new Lookup(found, false);
    }

    /**
     * Joins the lookups of consecutive segments for a fetch response: by first offset, as consumers expect.
     *
     * @return the same transactions, sorted
     */
    public static List<AbortedTransaction> byFirstOffset(Collection<AbortedTransaction> transactions) {
        var sorted = new ArrayList<>(transactions);
        sorted.sort(BY_FIRST_OFFSET);
        return sorted;
    }

    /**
     * Removes markers at or beyond {@code endOffset}, the log's new end.
     *
     * @return how many bytes of the file remain
     */
    public int truncateTo(long endOffset) {
        while (!entries.isEmpty() && entries.getLast().lastOffset() >= endOffset) {
            entries.removeLast();
        }
        return sizeInBytes();
    }

    public int sizeInBytes() {
        return entries.size() * AbortedTransaction.BYTES;
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns a read-only view of all entries, in marker order. */
    public List<AbortedTransaction> entries() {
        return Collections.unmodifiableList(entries);
    }

    /** Returns the content of the file. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(sizeInBytes());
        entries.forEach(entry -> entry.writeTo(bytes));
        return bytes.flip();
    }

    /**
     * Reads a file's content from position to limit.
     *
     * @param baseOffset the segment's base offset, a lower bound for its markers
     * @throws CorruptIndexException if it is torn or inconsistent
     */
    public static AbortedTransactions decode(ByteBuffer bytes, long baseOffset) throws CorruptIndexException {
        if (bytes.remaining() % AbortedTransaction.BYTES != 0) {
            throw new CorruptIndexException(bytes.remaining() + " bytes are not a whole number of entries");
        }
        var index = new AbortedTransactions();
        ByteBuffer source = bytes.slice();
        while (source.hasRemaining()) {
            AbortedTransaction entry = AbortedTransaction.readFrom(source);
            boolean rises = index.entries.isEmpty() || index.entries.getLast().lastOffset() < entry.lastOffset();
            if (!rises || entry.lastOffset() < baseOffset) {
                throw new CorruptIndexException(entry + " is out of place in the segment at " + baseOffset);
            }
            index.entries.add(entry);
        }
        return index;
    }
}
