// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;

/** Writes the blocks of a {@link Run} from sorted entries: first the leaves, then each level above them. */
final class RunWriter {

    /** The first entry of a block. */
    @SuppressWarnings("ArrayRecordComponent")
    private record First(byte[] term, long offset) {}

    private final DiskFile file;
    private final long from;
    private final Block block;
    private List<First> level = new ArrayList<>();
    private int blocks;

    /** The first child of the open block, and the child of the next entry. */
    private int firstChild = Block.LEAF;

    private int nextChild = Block.LEAF;

    RunWriter(DiskFile file, long from) {
        this.file = file;
        this.from = from;
        this.block = new Block(from);
    }

    /** Adds an entry whose term is {@code length} bytes of {@code source}. */
    void add(byte[] source, int start, int length, long offset) {
        if (block.isFull()) {
            block.write(file, blocks++, firstChild);
        }
        if (block.isEmpty()) {
            level.add(new First(Arrays.copyOfRange(source, start, start + length), offset));
            firstChild = nextChild;
        }
        block.add(source, start, length, offset);
    }

    /** Adds all entries of some runs. */
    void merge(List<Run> runs, List<DiskFile> files) {
        PriorityQueue<Source> sources =
                new PriorityQueue<>((a, b) -> a.leaf.compareTo(b.leaf.term(), b.leaf.termLength(), b.leaf.offset()));
        for (int i = 0; i < runs.size(); i++) {
            Source source = new Source(runs.get(i), files.get(i));
            if (source.next()) {
                sources.add(source);
            }
        }
        for (Source least = sources.poll(); least != null; least = sources.poll()) {
            add(least.leaf.term(), 0, least.leaf.termLength(), least.leaf.offset());
            if (least.next()) {
                sources.add(least);
            }
        }
    }

    Run finish(long until, int lastEpoch, long logBytes) {
        block.write(file, blocks++, firstChild);
        int leaves = blocks;
        while (level.size() > 1) {
            List<First> children = level;
            level = new ArrayList<>();
            nextChild = blocks - children.size();
            for (First child : children) {
                add(child.term(), 0, child.term().length, child.offset());
                nextChild++;
            }
            block.write(file, blocks++, firstChild);
        }
        Run run = new Run(Run.VERSION, from, until, lastEpoch, logBytes, leaves, blocks);
        file.write(run.trailer(), run.sizeBytes());
        return run;
    }

    /** A cursor over all entries of a run. */
    private static final class Source {
        private final Run run;
        private final DiskFile file;
        private final Block leaf = new Block();
        private int number;

        Source(Run run, DiskFile file) {
            this.run = run;
            this.file = file;
            leaf.read(file, run, 0);
        }

        boolean next() {
            while (!leaf.next()) {
                if (++number == run.leaves()) {
                    return false;
                }
                leaf.read(file, run, number);
            }
            return true;
        }
    }
}
