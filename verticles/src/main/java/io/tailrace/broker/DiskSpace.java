// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.StorageConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs when a data directory has too little space for producers, and when it has enough again. The log measures the
 * space before it appends. Thread-safe.
 */
final class DiskSpace {

    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    private static final long MIB = 1L << 20;

    private final List<Path> dirs;
    private final long minFreeBytes;
    private final Map<Path, Boolean> isShort = new ConcurrentHashMap<>();

    DiskSpace(StorageConfig config) {
        this.dirs = config.dirs();
        this.minFreeBytes = config.minFreeBytes();
    }

    /** Records a measurement of the free space. */
    void seen(Path dir, long freeBytes) {
        boolean now = freeBytes < minFreeBytes;
        boolean before = Boolean.TRUE.equals(isShort.put(dir, now));
        if (now && !before) {
            LOG.warn("{}", shortage(dir, freeBytes));
        } else if (before && !now) {
            LOG.info("there is room in {} again, and producers are served", dir);
        }
    }

    /** Measures all directories, which may block. Returns a message for each one that is low on space. */
    List<String> look() {
        return dirs.stream()
                .flatMap(dir -> {
                    long freeBytes = dir.toFile().getUsableSpace();
                    seen(dir, freeBytes);
                    return freeBytes < minFreeBytes
                            ? java.util.stream.Stream.of(shortage(dir, freeBytes))
                            : java.util.stream.Stream.empty();
                })
                .toList();
    }

    private String shortage(Path dir, long freeBytes) {
        return "only " + freeBytes / MIB + " MiB are free in " + dir + ", and log.dir.min.free.bytes is " + minFreeBytes
                + ": producers are refused until there is more room";
    }
}
