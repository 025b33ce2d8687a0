// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The progress of the task state on the disk of a member's process. Each value is the sum of a task's changelog
 * offsets.
 *
 * @param positions the offsets up to which the state is restored; negative for an active task
 * @param ends the end offsets of the changelogs, as far as the member knows them
 */
record TaskOffsets(Map<TaskId, Long> positions, Map<TaskId, Long> ends) {

    /** The value that Kafka Streams reports when it does not know the sum of a task's changelog offsets. */
    private static final long UNKNOWN = Long.MAX_VALUE;

    TaskOffsets {
        positions = known(positions);
        ends = known(ends);
    }

    private static Map<TaskId, Long> known(Map<TaskId, Long> reported) {
        Map<TaskId, Long> known = new HashMap<>(reported);
        known.values().removeIf(offset -> offset == UNKNOWN);
        return Map.copyOf(known);
    }

    /**
     * Returns this report merged with the member's previous one. If this report has no positions or no end offsets, the
     * previous ones are kept.
     */
    TaskOffsets after(@Nullable TaskOffsets before) {
        return before == null
                ? this
                : new TaskOffsets(
                        positions.isEmpty() ? before.positions : positions, ends.isEmpty() ? before.ends : ends);
    }
}
