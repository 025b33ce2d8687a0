// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Collects the offsets for one {@link KeyQuery}, and keeps the newest or oldest ones up to its limit. */
final class Lookup {

    /** The number of leaves that a prefix may match in any run; see {@link #maxPrefixLeaves}. */
    private static final int MIN_PREFIX_LEAVES = 32;

    private final KeyQuery query;
    private final List<Term> terms;

    /** Sorted, distinct and within the query's limit only after {@link #trim}. */
    private long[] offsets = new long[16];

    private int size;

    /** The last offset of each key, if the query needs no others. It has at most twice the query's limit. */
    private final Map<ByteBuffer, Long> lastOffsets = new HashMap<>();

    Lookup(KeyQuery query) {
        this.query = query;
        this.terms = Term.of(query);
    }

    List<Term> terms() {
        return terms;
    }

    /** Call it only between runs, because a key's last offset may still rise within one. */
    boolean isFull() {
        lastOffsets.values().forEach(this::add);
        trim();
        return size == query.limit();
    }

    /** Adds the offset of a term if the query needs it. Returns false if it is outside the query's range. */
    boolean offer(byte[] term, int start, int length, long offset) {
        if (offset < query.from() || offset >= query.until()) {
            return false;
        }
        boolean isWholeKey = length < Term.MAX_BYTES; // several long keys can have one term
        Predicate<ByteBuffer> isKnown = query.isKnown();
        if (isWholeKey && isKnown != null && isKnown.test(ByteBuffer.wrap(term, start, length))) {
            return true;
        }
        if (isWholeKey && query.isLastOfKey()) {
            addLast(ByteBuffer.wrap(Arrays.copyOfRange(term, start, start + length)), offset);
        } else {
            add(offset);
        }
        return true;
    }

    private void addLast(ByteBuffer key, long offset) {
        lastOffsets.merge(key, offset, Math::max);
        if (lastOffsets.size() / 2 >= query.limit()) {
            long[] sorted = lastOffsets.values().stream()
                    .mapToLong(Long::longValue)
                    .sorted()
                    .toArray();
            lastOffsets.values().removeIf(it -> it < sorted[sorted.length - query.limit()]);
        }
    }

    private void add(long offset) {
        if (size == offsets.length) {
            trim();
            if (size > offsets.length / 2) {
                offsets = Arrays.copyOf(offsets, 2 * offsets.length);
            }
        }
        offsets[size++] = offset;
    }

    private void trim() {
        if (size < 2) {
            return;
        }
        Arrays.sort(offsets, 0, size);
        int distinct = 1;
        for (int i = 1; i < size; i++) {
            if (offsets[i] != offsets[distinct - 1]) {
                offsets[distinct++] = offsets[i];
            }
        }
        size = Math.min(distinct, query.limit());
        if (query.newestFirst()) {
            System.arraycopy(offsets, distinct - size, offsets, 0, size);
        }
    }

    /** Collects the offsets of a run. Returns false, and collects nothing, if a prefix matches too much of it. */
    boolean search(RunReader run) {
        for (Term term : terms) {
            if (term.isPrefix() && lastLeaf(run, term) - firstLeaf(run, term) > maxPrefixLeaves(run)) {
                return false;
            }
        }
        for (Term term : terms) {
            search(run, term);
        }
        return true;
    }

    /**
     * Returns the number of leaves above which a scan of the log finds a prefix sooner than the index. The entries of a prefix are not in
     * offset order, so the index must read all of them, while a scan gets shorter as their share of the run grows. The two costs meet
     * near the square root of the run's size.
     */
    private static int maxPrefixLeaves(RunReader run) {
        return Math.max(MIN_PREFIX_LEAVES, (int) (4 * Math.sqrt(run.leaves())));
    }

    /** Collects the offsets of one term. It starts at the leaf with the term's last or first entry, and continues with its neighbours. */
    private void search(RunReader run, Term term) {
        byte[] lastTerm = term.last();
        int found = 0;
        int number = query.newestFirst() ? lastLeaf(run, term) : firstLeaf(run, term);
        while (number >= 0 && number < run.leaves() && (term.isPrefix() || found < query.limit())) {
            Block leaf = run.leaf(number);
            leaf.seek(term.bytes(), query.from());
            boolean hasEntry = leaf.next();
            boolean isFirstLeaf = hasEntry && leaf.compareTo(term.bytes(), term.bytes().length, query.from()) <= 0;
            for (; hasEntry && leaf.compareTo(lastTerm, lastTerm.length, query.until()) < 0; hasEntry = leaf.next()) {
                if (term.matches(leaf.term(), leaf.termLength())
                        && offer(leaf.term(), 0, leaf.termLength(), leaf.offset())) {
                    found++;
                }
            }
            boolean isLastLeaf = hasEntry;
            if (query.newestFirst() ? isFirstLeaf : isLastLeaf) {
                return;
            }
            number += query.newestFirst() ? -1 : 1;
        }
    }

    private int firstLeaf(RunReader run, Term term) {
        return run.leafFor(term.bytes(), query.from());
    }

    private int lastLeaf(RunReader run, Term term) {
        return run.leafFor(term.last(), query.until() - 1);
    }

    /**
     * Returns the collected offsets.
     *
     * @param edge the offset up to which, or down to which, all entries were searched
     */
    KeyHits hits(long edge) {
        boolean isFull = isFull();
        List<Long> found = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            found.add(offsets[i]);
        }
        return query.newestFirst()
                ? new KeyHits(isFull ? found.getFirst() : edge, query.until(), found)
                : new KeyHits(query.from(), isFull ? found.getLast() + 1 : edge, found);
    }
}
