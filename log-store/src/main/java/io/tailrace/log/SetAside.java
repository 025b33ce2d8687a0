// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.OwnFiles;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.segment.SegmentFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * The records that one truncation has taken out of a log, although they may have been committed. They are segment files
 * in {@code set-aside/TOPIC-PARTITION/ID} of the log's directory. A node never reads or deletes them, so another process
 * may do that while it runs.
 */
public record SetAside(Disk disk, TopicPartition partition, Path directory) {
    static final String FOLDER = "set-aside";

    /** Returns all that one log directory holds, by name. */
    public static List<SetAside> list(Disk disk, Path logDirectory) {
        List<SetAside> all = new ArrayList<>();
        for (Path parent : directoriesIn(disk, logDirectory.resolve(FOLDER))) {
            LogDirectories.partition(parent.getFileName().toString()).ifPresent(partition -> directoriesIn(disk, parent)
                    .forEach(it -> all.add(new SetAside(disk, partition, it))));
        }
        return all;
    }

    private static List<Path> directoriesIn(Disk disk, Path parent) {
        return disk.isDirectory(parent)
                ? disk.list(parent).stream()
                        .map(parent::resolve)
                        .filter(disk::isDirectory)
                        .toList()
                : List.of();
    }

    /** Returns the name by which an operator selects these records. */
    public String name() {
        return partition + "/" + directory.getFileName();
    }

    /** Returns the segment files, in offset order. */
    public List<Path> segments() {
        return OwnFiles.LOG.list(disk, directory).stream()
                .filter(it -> it.endsWith(SegmentFiles.LOG))
                .map(directory::resolve)
                .toList();
    }

    public long sizeBytes() {
        long bytes = 0;
        for (String name : OwnFiles.LOG.list(disk, directory)) {
            try {
                bytes += disk.size(directory.resolve(name));
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.NOT_FOUND) { // an operator may be discarding it
                    throw e;
                }
            }
        }
        return bytes;
    }

    /** Deletes the records. Returns false if the directory stays, because it has files that no node has written. */
    public boolean discard() {
        OwnFiles.LOG.removable(disk, directory).forEach(disk::delete);
        return !disk.exists(directory);
    }
}
