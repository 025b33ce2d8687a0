// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import java.util.HashMap;
import java.util.Map;

/** The open file of a {@link Run}. It caches inner nodes, so a look-up usually reads only a leaf. */
final class RunReader {

    /** Enough for a run of 16 MiB with short keys. */
    private static final int MAX_CACHED_NODES = 16;

    private final Run run;
    private final DiskFile file;
    private final Map<Integer, Block> nodes = new HashMap<>();
    private final Block leaf = new Block();
    private int leafNumber = -1;

    RunReader(Run run, DiskFile file) {
        this.run = run;
        this.file = file;
    }

    /** Returns the number of the last leaf that starts at or before an entry, or of the first leaf. */
    int leafFor(byte[] term, long offset) {
        int number = run.blocks() - 1;
        while (number >= run.leaves()) {
            number = node(number).childFor(term, offset);
        }
        return number;
    }

    private Block node(int number) {
        Block node = nodes.get(number);
        if (node == null) {
            if (nodes.size() == MAX_CACHED_NODES) {
                nodes.clear();
            }
            node = new Block();
            node.read(file, run, number);
            nodes.put(number, node);
        }
        return node;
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
