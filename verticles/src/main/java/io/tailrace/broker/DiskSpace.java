// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.StorageConfig;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.RealDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/** Knows which data directories have too little space or too few inodes for producers. The log measures it before it appends. Thread-safe. */
final class DiskSpace {

    private static final long MIB = 1L << 20;

    /** The spare inodes of a directory for the metadata log and the node's stamps. Each shard adds some for checkpoints. */
    private static final int SPARE_INODES = 16;

    private static final int SPARE_INODES_PER_SHARD = 3;

    private final List<InodeReserve> reserves;
    private final List<Path> dirs;
    private final long minFreeBytes;

    /** The free bytes of the directories that are short of space. */
    private final Map<Path, Long> shortages = new ConcurrentSkipListMap<>();

    DiskSpace(StorageConfig config, int shards) {
        this.dirs = config.dirs();
        this.minFreeBytes = config.minFreeBytes();
        this.reserves = dirs.stream()
                .map(dir -> new InodeReserve(new RealDisk(), dir, SPARE_INODES + SPARE_INODES_PER_SHARD * shards))
                .toList();
    }

    /** Returns a view of the disk that leaves the last inodes of the directories to the node. */
    Disk guard(Disk disk) {
        return new GuardedDisk(disk, reserves);
    }

    /** Frees the spare inodes. */
    void close() {
        reserves.forEach(InodeReserve::close);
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
        reserves.forEach(InodeReserve::fill);
        return shortages();
    }

    /** Returns a message for each directory that was low on space at its last measurement. */
    List<String> shortages() {
        Stream<String> inodes = reserves.stream()
                .filter(InodeReserve::isExhausted)
                .map(
                        it -> "the volume of " + it.directory()
                                + " has no free inodes (df -i), or its quota is used up: writes that need a new file are refused");
        return Stream.concat(shortages.entrySet().stream().map(it -> shortage(it.getKey(), it.getValue())), inodes)
                .toList();
    }

    private String shortage(Path dir, long freeBytes) {
        return "only " + freeBytes / MIB + " MiB are free in " + dir + ", and log.dir.min.free.bytes is " + minFreeBytes
                + ": producers are refused until there is more room";
    }
}
