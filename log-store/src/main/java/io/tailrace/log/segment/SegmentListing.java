// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.OwnFiles;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A snapshot of the names of a log's files. Other files in its directory are left out. */
public final class SegmentListing {

    private final Disk disk;
    private final Path directory;
    private final List<String> names;
    private final Set<String> known;

    public SegmentListing(Disk disk, Path directory) {
        this(disk, directory, OwnFiles.LOG.list(disk, directory));
    }

    private SegmentListing(Disk disk, Path directory, List<String> names) {
        this.disk = disk;
        this.directory = directory;
        this.names = names;
        this.known = new HashSet<>(names);
    }

    /** Lists only the files of one segment, without reading the whole directory. */
    static SegmentListing ofOne(Disk disk, Path directory, long baseOffset) {
        return new SegmentListing(
                disk,
                directory,
                SegmentFiles.SUFFIXES.stream()
                        .map(suffix -> SegmentFiles.name(baseOffset, suffix))
                        .filter(name -> disk.exists(directory.resolve(name)))
                        .toList());
    }

    public Path directory() {
        return directory;
    }

    /** Returns all names, sorted. Files of one kind are therefore in offset order. */
    public List<String> names() {
        return names;
    }

    public boolean has(String name) {
        return known.contains(name);
    }

    /** Returns the offsets of the files with this suffix, ascending. */
    public long[] offsets(String suffix) {
        return names.stream()
                .flatMapToLong(name -> SegmentFiles.offset(name, suffix).stream())
                .toArray();
    }

    /** Returns the name of a segment's {@link IndexChecksum}, or null if it has none. */
    @Nullable
    String checksumFile(long baseOffset) {
        String prefix = SegmentFiles.name(baseOffset, ".");
        for (int i = -Collections.binarySearch(names, prefix) - 1;
                i < names.size() && names.get(i).startsWith(prefix);
                i++) {
            if (names.get(i).endsWith(IndexChecksum.SUFFIX)) {
                return names.get(i);
            }
        }
        return null;
    }

    /** Returns the length of the file, or -1 if it does not exist. */
    public long sizeBytes(long baseOffset, String suffix) {
        String name = SegmentFiles.name(baseOffset, suffix);
        return known.contains(name) ? disk.size(directory.resolve(name)) : -1;
    }
}
