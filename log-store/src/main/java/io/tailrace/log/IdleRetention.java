// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.LogConfig.RetentionConfig;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import java.nio.file.Path;

/**
 * Decides from the names, sizes and times of its files whether an unloaded log is worth loading for retention.
 *
 * <p>The time of a file stands for that of its records, as it is at least as late for what producers write as it happens. A log that is not in
 * use and was given old records late, by a copy, keeps them until they have lain here for {@code retention.ms}, or until it is used.
 */
final class IdleRetention {

    private IdleRetention() {}

    /** Nothing is, unless the log is used. */
    static final long NEVER = Long.MAX_VALUE;

    /** From when on there may be deleted files, or the oldest segment may have had its time, or more than that: 0 or more, {@link #NEVER} at most. Holds until the log is used. */
    static long dueMs(Disk disk, Path directory, RetentionConfig config, long logStartOffset) {
        SegmentListing listing = new SegmentListing(disk, directory);
        if (listing.names().stream().anyMatch(name -> name.endsWith(SegmentFiles.DELETED))) {
            return 0; // the last process ended before it removed them; loading the log does
        }
        long[] bases = listing.offsets(SegmentFiles.LOG);
        if (bases.length == 0) {
            return NEVER;
        }
        long firstBytes = listing.sizeBytes(bases[0], SegmentFiles.LOG);
        if (bases.length == 1 && firstBytes == 0) {
            return NEVER;
        }
        if (bases.length > 1 && bases[1] <= logStartOffset) {
            return 0;
        }
        if (!config.deletes()) {
            return NEVER;
        }
        return isLarge(listing, config, bases, firstBytes) ? 0 : oldMs(disk, directory, config, bases[0]);
    }

    private static long oldMs(Disk disk, Path directory, RetentionConfig config, long base) {
        if (config.retentionMs() < 0) {
            return NEVER;
        }
        long modifiedMs = disk.modifiedMs(directory.resolve(SegmentFiles.name(base, SegmentFiles.LOG)));
        return config.retentionMs() < NEVER - modifiedMs ? modifiedMs + config.retentionMs() + 1 : NEVER;
    }

    private static boolean isLarge(SegmentListing listing, RetentionConfig config, long[] bases, long firstBytes) {
        if (config.retentionBytes() < 0) {
            return false;
        }
        long bytes = -firstBytes;
        for (long base : bases) {
            bytes += listing.sizeBytes(base, SegmentFiles.LOG);
        }
        return bytes >= config.retentionBytes();
    }
}
