// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Collects the offsets for one {@link KeyQuery}, and keeps those nearest to the end at which it starts. */
final class Lookup {

    /** The entries of a prefix are not in offset order, so all must be read. Beyond this many leaves, a scan of the log finds them sooner. */
    private static final int MAX_PREFIX_LEAVES = 32;

    private final KeyQuery query;
    private final List<Term> terms;

    /** Sorted, distinct and within the query's limit only after {@link #trim}. */
    private long[] offsets = new long[16];

    private int size;

    Lookup(KeyQuery query) {
        this.query = query;
        this.terms = Term.of(query);
    }

    List<Term> terms() {
        return terms;
    }

    boolean isFull() {
        trim();
        return size == query.limit();
    }

    /** Returns true if the offset is in the query's range. */
    boolean offer(long offset) {
        if (offset < query.from() || offset >= query.until()) {
            return false;
        }
        if (size == offsets.length) {
            trim();
            if (size > offsets.length / 2) {
                offsets = Arrays.copyOf(offsets, 2 * offsets.length);
            }
        }
        offsets[size++] = offset;
        return true;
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
            if (term.isPrefix() && lastLeaf(run, term) - firstLeaf(run, term) > MAX_PREFIX_LEAVES) {
                return false;
            }
        }
        for (Term term : terms) {
            search(run, term);
        }
        return true;
    }

    private void search(RunReader run, Term term) {
        int first = firstLeaf(run, term);
        int last = lastLeaf(run, term);
        byte[] lastTerm = term.last();
        int found = 0;
        for (int i = 0; i <= last - first && (term.isPrefix() || found < query.limit()); i++) {
            Block leaf = run.leaf(query.newestFirst() ? last - i : first + i);
            leaf.seek(term.bytes(), query.from());
            while (leaf.next() && leaf.compareTo(lastTerm, lastTerm.length, query.until()) < 0) {
                if (term.matches(leaf.term(), leaf.termLength()) && offer(leaf.offset())) {
                    found++;
                }
            }
        }
    }

    private int firstLeaf(RunReader run, Term term) {
        return run.leafFor(term.bytes(), query.from());
    }

    private int lastLeaf(RunReader run, Term term) {
        return run.leafFor(term.last(), query.until() - 1);
    }

    /** @param edge the offset up to which, or down to which, all entries were searched */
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
