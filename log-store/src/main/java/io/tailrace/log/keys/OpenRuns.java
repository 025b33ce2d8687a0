// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.DiskFile;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Function;

/**
 * The files that some {@link KeyIndex}es keep open for look-ups. Each takes a descriptor and up to 72 KiB of heap. At the limit, the least
 * recently used one is closed. Not thread-safe.
 */
public final class OpenRuns {

    private record Key(KeyIndex index, long from) {}

    private final int maxFiles;
    private final SequencedMap<Key, RunReader> readers = new LinkedHashMap<>(16, 0.75f, true);

    public OpenRuns(int maxFiles) {
        this.maxFiles = maxFiles;
    }

    /** Returns a reader, which is valid until the next call. */
    RunReader reader(KeyIndex index, Run run, Function<Run, DiskFile> open) {
        Key key = new Key(index, run.from());
        RunReader reader = readers.get(key);
        if (reader == null) {
            if (readers.size() >= maxFiles) {
                readers.pollFirstEntry().getValue().close();
            }
            reader = new RunReader(run, open.apply(run));
            readers.put(key, reader);
        }
        return reader;
    }

    /** Closes the file of a run, if it is open. An index must call this before it drops the run. */
    void close(KeyIndex index, Run run) {
        RunReader reader = readers.remove(new Key(index, run.from()));
        if (reader != null) {
            reader.close();
        }
    }
}
