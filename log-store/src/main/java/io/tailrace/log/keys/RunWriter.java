// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;

/**
 * Writes the file of a {@link Run}: first the leaves, then each level of inner nodes, then the trailer. The work can be divided into
 * steps. The writer keeps only counters between them, so its memory does not depend on the size of the run.
 */
final class RunWriter {

    /** Supplies entries in ascending order. */
    @FunctionalInterface
    interface Entries {

        /** Adds entries to a leaf until it is full. Returns false if no entries remain. */
        boolean fill(Block leaf);
    }

    private final long from;
    private int blocks;
    private int leaves;

    /** The blocks from {@code levelStart} to before {@code levelEnd} are the level whose parents are being written. */
    private int levelStart;

    private int levelEnd;

    /** The first block that has no parent yet. */
    private int nextChild;

    /** @param from the first offset of the run */
    RunWriter(long from) {
        this.from = from;
    }

    /**
     * Writes the next blocks. Returns true if blocks remain; otherwise call {@link #finish}.
     *
     * @param maxLeaves the maximum number of leaves to write. Once all leaves are written, a step writes one inner node
     */
    boolean step(DiskFile file, Entries entries, int maxLeaves) {
        if (leaves == 0) {
            writeLeaves(file, entries, maxLeaves);
        } else {
            writeInnerNode(file);
        }
        return leaves == 0 || levelEnd - levelStart > 1;
    }

    private void writeLeaves(DiskFile file, Entries entries, int maxLeaves) {
        Block leaf = new Block(from);
        boolean hasMore = true;
        for (int i = 0; i < maxLeaves && hasMore; i++) {
            hasMore = entries.fill(leaf);
            if (!leaf.isEmpty() || blocks == 0) {
                leaf.write(file, blocks++, Block.LEAF);
            }
        }
        if (!hasMore) {
            leaves = blocks;
            levelEnd = blocks;
        }
    }

    /** Writes the parent of the next blocks, whose first entries it reads back from the file. */
    private void writeInnerNode(DiskFile file) {
        Block node = new Block(from);
        Block child = new Block(from);
        int firstChild = nextChild;
        while (nextChild < levelEnd && !node.isFull()) {
            child.readBack(file, nextChild++);
            child.next();
            node.add(child.term(), 0, child.termLength(), child.offset());
        }
        node.write(file, blocks++, firstChild);
        if (nextChild == levelEnd) {
            levelStart = levelEnd;
            levelEnd = blocks;
        }
    }

    /** Writes the trailer, which makes the file valid. The parameters are those of {@link Run}. */
    Run finish(DiskFile file, long until, int lastEpoch, long logBytes) {
        Run run = new Run(Run.VERSION, from, until, lastEpoch, logBytes, leaves, blocks);
        file.write(run.trailer(), run.sizeBytes());
        return run;
    }
}
