// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Loads what opening a log reads: the directory, the ends of all indexes, and the end of the last segment. */
public final class DirectoryPrefetch implements Prefetch {

    /** Covers the last index page, which need not start at a page of the file system. */
    private static final int INDEX_TAIL_BYTES = 2 * IndexPage.PAGE_BYTES;

    /** Covers the last batch at the default {@code max.message.bytes}, and the offset index of a full segment. */
    private static final int ACTIVE_TAIL_BYTES = 2 << 20;

    private final Disk disk;
    private final Path directory;
    private @Nullable ArrayDeque<String> names;
    private String activePrefix = "";

    public DirectoryPrefetch(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /** Each step loads one file. */
    @Override
    public boolean step(int stepBytes, Advice advice) {
        try {
            ArrayDeque<String> remaining = names;
            if (remaining == null) {
                SegmentListing listing = new SegmentListing(disk, directory);
                long[] bases = listing.offsets(SegmentFiles.LOG);
                activePrefix = bases.length == 0 ? "" : SegmentFiles.name(bases[bases.length - 1], "");
                remaining = new ArrayDeque<>(listing.names());
                names = remaining;
            } else {
                load(remaining.remove());
            }
            return !remaining.isEmpty();
        } catch (StorageException e) {
            return false; // the log was deleted or moved, or its own read reports the error
        }
    }

    private void load(String name) {
        boolean isSealed = SegmentFiles.SUFFIXES.stream().anyMatch(name::endsWith) && !name.startsWith(activePrefix);
        boolean isIndex = name.endsWith(SegmentFiles.OFFSET_INDEX) || name.endsWith(SegmentFiles.TIME_INDEX);
        try (DiskFile file = disk.open(directory.resolve(name), Disk.OpenMode.READ)) {
            long size = file.size();
            long bytes = Math.min(size, !isSealed ? ACTIVE_TAIL_BYTES : isIndex ? INDEX_TAIL_BYTES : 0);
            file.load(size - bytes, bytes);
        }
    }

    @Override
    public void release() {}
}
