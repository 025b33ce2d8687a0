// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Collects the offsets for one {@link KeyQuery}, and keeps those nearest to the end at which it starts. */
final class Lookup {

    /** The entries of a prefix are not in offset order, so all must be read. Beyond this many leaves, a scan of the log finds them sooner. */
    private static final int MAX_PREFIX_LEAVES = 32;

    private final KeyQuery query;
    private final List<Term> terms;
    private final NavigableSet<Long> offsets = new TreeSet<>();

    Lookup(KeyQuery query) {
        this.query = query;
        this.terms = Term.of(query);
    }

    List<Term> terms() {
        return terms;
    }

    boolean isFull() {
        return offsets.size() >= query.limit();
    }

    /** Returns true if the offset is in the query's range. */
    boolean offer(long offset) {
        if (offset < query.from() || offset >= query.until()) {
            return false;
        }
        offsets.add(offset);
        if (offsets.size() > query.limit()) {
            offsets.remove(query.newestFirst() ? offsets.first() : offsets.last());
        }
        return true;
    }

    /** Collects the offsets of a run. Returns false, and collects nothing, if a prefix matches too much of it. */
    boolean search(Run run, DiskFile file) {
        Tree tree = new Tree(run, file);
        for (Term term : terms) {
            if (term.isPrefix() && tree.lastLeaf(term) - tree.firstLeaf(term) > MAX_PREFIX_LEAVES) {
                return false;
            }
        }
        terms.forEach(term -> search(tree, term));
        return true;
    }

    private void search(Tree tree, Term term) {
        int first = tree.firstLeaf(term);
        int last = tree.lastLeaf(term);
        int found = 0;
        for (int i = 0; i <= last - first && (term.isPrefix() || found < query.limit()); i++) {
            Block leaf = tree.block(query.newestFirst() ? last - i : first + i);
            while (leaf.next()) {
                if (term.matches(leaf.term(), leaf.termLength()) && offer(leaf.offset())) {
                    found++;
                }
            }
        }
    }

    /** @param edge the offset up to which, or down to which, all entries were searched */
    KeyHits hits(long edge) {
        return query.newestFirst()
                ? new KeyHits(isFull() ? offsets.first() : edge, query.until(), List.copyOf(offsets))
                : new KeyHits(query.from(), isFull() ? offsets.last() + 1 : edge, List.copyOf(offsets));
    }

    /** The B-tree of one run. It keeps the blocks of the last few paths, as neighbouring terms share them. */
    private final class Tree {
        private static final int MAX_CACHED_BLOCKS = 16;

        private final Run run;
        private final DiskFile file;
        private final Map<Integer, Block> cache = new HashMap<>();

        Tree(Run run, DiskFile file) {
            this.run = run;
            this.file = file;
        }

        int firstLeaf(Term term) {
            return leaf(term.bytes(), query.from());
        }

        int lastLeaf(Term term) {
            return leaf(term.last(), query.until() - 1);
        }

        /** Returns the last leaf that starts at or before an entry, or the first leaf. */
        private int leaf(byte[] term, long offset) {
            int number = run.blocks() - 1;
            while (number >= run.leaves()) {
                Block node = block(number);
                int before = 0;
                while (node.next() && node.compareTo(term, term.length, offset) <= 0) {
                    before++;
                }
                number = node.firstChild() + Math.max(0, before - 1);
            }
            return number;
        }

        Block block(int number) {
            Block block = cache.get(number);
            if (block == null) {
                if (cache.size() == MAX_CACHED_BLOCKS) {
                    cache.clear();
                }
                block = new Block(run.from());
                block.read(file, number);
                cache.put(number, block);
            }
            block.rewind();
            return block;
        }
    }
}
