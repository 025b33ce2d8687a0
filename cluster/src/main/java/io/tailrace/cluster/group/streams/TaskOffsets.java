// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How much of the state of tasks a member's process has on its disk, in offsets summed up over their changelogs.
 *
 * @param positions where its copies end; negative where it runs the task
 * @param ends where the changelogs end, as far as it knows
 */
record TaskOffsets(Map<TaskId, Long> positions, Map<TaskId, Long> ends) {

    /** Kafka Streams has lost count. */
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

    /** With what a member said before, where it says nothing now. */
    TaskOffsets after(@Nullable TaskOffsets before) {
        return before == null
                ? this
                : new TaskOffsets(
                        positions.isEmpty() ? before.positions : positions, ends.isEmpty() ? before.ends : ends);
    }
}
