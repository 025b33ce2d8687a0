// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Loads into the page cache what opening a log will read: the directory, the ends of all indexes, and the end of the
 * last segment.
 */
public final class DirectoryPrefetch implements Prefetch {

    /**
     * How many bytes to prefetch from the end of a sealed segment's index. Two pages, because the last index page may
     * straddle two pages of the file system.
     */
    private static final int INDEX_TAIL_BYTES = 2 * IndexPage.PAGE_BYTES;

    /**
     * How many bytes to prefetch from the end of the active segment's files. This covers the last batch at the default
     * {@code max.message.bytes}, and the whole offset index of a full segment.
     */
    private static final int ACTIVE_TAIL_BYTES = 2 << 20;

    private final Disk disk;
    private final Path directory;
    private @Nullable ArrayDeque<String> names;
    private String activePrefix = "";

    public DirectoryPrefetch(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /** Lists the log's directory in the first step, and then prefetches one file per step. */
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
            // Give up. Either the log was deleted or moved, or the read that follows will report the error.
            return false;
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
