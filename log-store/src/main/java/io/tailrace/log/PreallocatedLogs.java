// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tracks the logs whose active segment has preallocated zeros after its last batch. The zeros are truncated once a log
 * is idle, because other programs read segment files too.
 */
final class PreallocatedLogs {

    private static final long NOT_CHECKED = -1;

    /** The end offset of each log at the previous {@link #sweep}. A log is idle if that offset has not changed. */
    private final Map<PartitionLog, Long> ends = new HashMap<>();

    void made(PartitionLog log) {
        ends.putIfAbsent(log, NOT_CHECKED);
    }

    /**
     * Returns the logs whose preallocated space the next {@link #sweep} will release, unless they are written before.
     */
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
