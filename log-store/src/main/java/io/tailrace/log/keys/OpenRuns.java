// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Supplier;

/**
 * The files that some {@link KeyIndex}es keep open for look-ups, and a cache of their inner nodes. At either limit, the least recently
 * used one is dropped. Not thread-safe.
 */
public final class OpenRuns {

    /** The share of the cache that each open file adds. A node takes 4 KiB, and covers about 1 MiB of leaves with short keys. */
    private static final int NODES_PER_FILE = 16;

    private record RunKey(RunChain chain, long from) {}

    private record NodeKey(RunKey run, int number) {}

    private final int maxFiles;
    private final SequencedMap<RunKey, RunReader> readers = new LinkedHashMap<>(16, 0.75f, true);
    private final SequencedMap<NodeKey, Block> nodes = new LinkedHashMap<>(16, 0.75f, true);

    public OpenRuns(int maxFiles) {
        this.maxFiles = maxFiles;
    }

    /** Returns a reader, which is valid until the next call. */
    RunReader reader(RunChain chain, Run run, Supplier<DiskFile> open) {
        RunKey key = new RunKey(chain, run.from());
        RunReader reader = readers.get(key);
        if (reader == null) {
            if (readers.size() >= maxFiles) {
                readers.pollFirstEntry().getValue().close();
            }
            DiskFile file = open.get();
            reader = new RunReader(run, file, number -> node(new NodeKey(key, number), run, file));
            readers.put(key, reader);
        }
        return reader;
    }

    private Block node(NodeKey key, Run run, DiskFile file) {
        Block node = nodes.get(key);
        if (node == null) {
            node = nodes.size() >= maxFiles * NODES_PER_FILE
                    ? nodes.pollFirstEntry().getValue()
                    : new Block();
            node.read(file, run, key.number());
            nodes.put(key, node);
        }
        return node;
    }

    /** Closes the file of a run, and drops its cached nodes. A chain must call this before it drops the run. */
    void close(RunChain chain, Run run) {
        RunKey key = new RunKey(chain, run.from());
        nodes.keySet().removeIf(node -> node.run().equals(key));
        RunReader reader = readers.remove(key);
        if (reader != null) {
            reader.close();
        }
    }
}
