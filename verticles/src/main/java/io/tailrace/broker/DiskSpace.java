// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.StorageConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Knows which data directories have too little space for producers. The log measures it before it appends. Thread-safe. */
final class DiskSpace {

    private static final long MIB = 1L << 20;

    private final List<Path> dirs;
    private final long minFreeBytes;

    /** The free bytes of the directories that are short of space. */
    private final Map<Path, Long> shortages = new ConcurrentSkipListMap<>();

    DiskSpace(StorageConfig config) {
        this.dirs = config.dirs();
        this.minFreeBytes = config.minFreeBytes();
    }

    /** Records a measurement of the free space. */
    void seen(Path dir, long freeBytes) {
        if (freeBytes < minFreeBytes) {
            shortages.put(dir, freeBytes);
        } else {
            shortages.remove(dir);
        }
    }

    /** Measures all directories, which may block. Returns the {@link #shortages}. */
    List<String> look() {
        dirs.forEach(dir -> seen(dir, dir.toFile().getUsableSpace()));
        return shortages();
    }

    /** Returns a message for each directory that was low on space at its last measurement. */
    List<String> shortages() {
        return shortages.entrySet().stream()
                .map(it -> shortage(it.getKey(), it.getValue()))
                .toList();
    }

    private String shortage(Path dir, long freeBytes) {
        return "only " + freeBytes / MIB + " MiB are free in " + dir + ", and log.dir.min.free.bytes is " + minFreeBytes
                + ": producers are refused until there is more room";
    }
}
