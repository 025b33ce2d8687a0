// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import java.util.function.IntFunction;

/** The open file of a {@link Run}. Its inner nodes are cached, so a look-up usually reads only a leaf. */
final class RunReader {

    private final Run run;
    private final DiskFile file;
    private final IntFunction<Block> innerNodes;
    private final Block leaf = new Block();
    private int leafNumber = -1;

    /** @param innerNodes returns the inner node with a block number, which is valid until the next call */
    RunReader(Run run, DiskFile file, IntFunction<Block> innerNodes) {
        this.run = run;
        this.file = file;
        this.innerNodes = innerNodes;
    }

    int leaves() {
        return run.leaves();
    }

    /** Returns the number of the last leaf that starts at or before an entry, or of the first leaf. */
    int leafFor(byte[] term, long offset) {
        int number = run.blocks() - 1;
        while (number >= run.leaves()) {
            number = innerNodes.apply(number).childFor(term, offset);
        }
        return number;
    }

    /** Returns a leaf, which is valid until the next call. */
    Block leaf(int number) {
        if (number != leafNumber) {
            leafNumber = -1; // the read may fail
            leaf.read(file, run, number);
            leafNumber = number;
        }
        return leaf;
    }

    void close() {
        file.close();
    }
}
