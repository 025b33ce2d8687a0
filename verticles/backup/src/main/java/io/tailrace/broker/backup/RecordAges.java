// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Remembers where compacted logs ended at a few moments. Compaction keeps a tombstone for {@code delete.retention.ms} after
 * it was committed, so a range that is younger still has all of them, and can be merged. Not thread-safe.
 */
final class RecordAges {

    /** The number of moments within a topic's {@code delete.retention.ms}. */
    private static final int MARKS = 8;

    /** @param endsByTime the high watermark at each moment */
    private record Marks(int leaderEpoch, NavigableMap<Long, Long> endsByTime) {}

    private final Map<PartitionKey, Marks> marks = new HashMap<>();

    /** Notes the end of a log. A new leader begins anew, because it may have compacted with other settings. */
    void onCut(PartitionKey key, ClusterCut.Bounds bounds, long keptMs, long nowMs) {
        Marks known = marks.get(key);
        if (known == null || known.leaderEpoch() != bounds.leaderEpoch()) {
            known = new Marks(bounds.leaderEpoch(), new TreeMap<>());
            marks.put(key, known);
        }
        NavigableMap<Long, Long> ends = known.endsByTime();
        ends.keySet().removeIf(timeMs -> timeMs > nowMs || nowMs - timeMs > keptMs);
        if (ends.isEmpty() || nowMs - ends.lastKey() >= keptMs / MARKS) {
            ends.put(nowMs, bounds.end());
        }
    }

    /** Returns true if all records from an offset on were committed less than {@code keptMs} ago, with a margin. */
    boolean areYoung(PartitionKey key, long from, long keptMs, long nowMs) {
        Marks known = marks.get(key);
        return known != null
                && known.endsByTime().entrySet().stream()
                        .anyMatch(mark -> mark.getValue() <= from && nowMs - mark.getKey() < keptMs / 2);
    }

    void retainAll(Set<PartitionKey> keys) {
        marks.keySet().retainAll(keys);
    }
}
