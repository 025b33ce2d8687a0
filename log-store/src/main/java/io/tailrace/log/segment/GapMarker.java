// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import java.nio.file.Path;

/**
 * An empty file that marks an intentional offset gap between a segment and its predecessor. Without it, recovery would
 * take the gap for lost batches, and drop the segment. It becomes durable when the directory is synced, like the
 * segment's own files.
 */
public final class GapMarker {

    private static final String SUFFIX = ".gap";

    private GapMarker() {}

    /** Returns the marker's name for a gap from {@code endOffset} up to the segment at {@code baseOffset}. */
    public static String name(long endOffset, long baseOffset) {
        return SegmentFiles.name(baseOffset, "." + endOffset + SUFFIX);
    }

    public static void create(Disk disk, Path directory, long endOffset, long baseOffset) {
        disk.open(directory.resolve(name(endOffset, baseOffset)), Disk.OpenMode.CREATE)
                .close();
    }

    /** Returns true if the file is the gap marker of a segment that no longer exists. */
    public static boolean isStale(String name, SegmentListing listing) {
        return name.endsWith(SUFFIX) && !listing.has(name.substring(0, name.indexOf('.')) + SegmentFiles.LOG);
    }
}
