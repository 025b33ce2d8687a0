// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The logs with preallocated space after their batches. Idle logs release that space, because other programs read these files
 * too.
 */
final class FileRooms {

    private static final long NOT_CHECKED = -1;

    /** The end offset of each log at the last check. */
    private final Map<PartitionLog, Long> ends = new HashMap<>();

    void made(PartitionLog log) {
        ends.putIfAbsent(log, NOT_CHECKED);
    }

    /** Returns the logs whose space the next {@link #sweep} releases, unless they are written before. */
    Stream<PartitionLog> idle() {
        return ends.entrySet().stream()
                .filter(entry -> entry.getKey().isOnline() && entry.getKey().isInMemory())
                .filter(entry -> entry.getValue() == entry.getKey().logEndOffset())
                .map(Map.Entry::getKey);
    }

    /** Releases the preallocated space of logs that were not written since the last call. */
    void sweep() {
        ends.entrySet().removeIf(entry -> {
            PartitionLog log = entry.getKey();
            if (entry.getValue() != log.logEndOffset()) {
                entry.setValue(log.logEndOffset());
                return false;
            }
            log.state().releasePreallocation();
            return true;
        });
    }
}
