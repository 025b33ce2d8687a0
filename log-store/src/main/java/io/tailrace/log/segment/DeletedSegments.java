// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.OptionalLong;

/** Reads the {@code *.log.deleted} files, which remain until {@code file.delete.delay.ms} has passed. */
public final class DeletedSegments {

    private static final String SUFFIX = SegmentFiles.LOG + SegmentFiles.DELETED;

    private DeletedSegments() {}

    /** Returns true if a deleted segment has offsets in {@code [from, to)}. */
    public static boolean overlap(ShardResources resources, Path directory, long from, long to) {
        OptionalLong last = Arrays.stream(new SegmentListing(resources.disk(), directory).offsets(SUFFIX))
                .filter(baseOffset -> baseOffset < to)
                .max();
        // DeleteRecords can put the log's start inside a segment, so a lower base offset proves nothing.
        return last.isPresent() && (last.getAsLong() >= from || reaches(resources, directory, last.getAsLong(), from));
    }

    private static boolean reaches(ShardResources resources, Path directory, long baseOffset, long offset) {
        OpenFiles.Handle file = resources.files().handle(directory, baseOffset, SUFFIX);
        try {
            BatchCursor cursor = resources.cursor();
            cursor.start(file, 0, file.use().size());
            while (cursor.next()) {
                if (cursor.batch().lastOffset() >= offset) {
                    return true;
                }
            }
            return false;
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.CORRUPT) {
                throw e;
            }
            return false; // the file was never synced, or its removal has begun
        } finally {
            file.close();
        }
    }
}
