// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import io.tailrace.log.LogConfig;
import io.tailrace.log.LogConfig.CompactionConfig;

/**
 * A node with a backup keeps tombstones and transaction markers for a few points, even if {@code delete.retention.ms} is
 * shorter. A backup that may have missed one has to copy the whole partition again, or deleted keys would return.
 */
public final class TombstoneHold {

    private static final long MIN_MS = 300_000;
    private static final int MIN_INTERVALS = 3;

    private TombstoneHold() {}

    /** Returns how long this node keeps tombstones at least; 0 if it has no backup. */
    public static long ms(ConfigLayers node) {
        if (node.statics().getOrDefault("backup.to", "").isBlank()) {
            return 0;
        }
        long intervalMs = Long.parseLong(
                node.statics().getOrDefault("backup.interval.ms", "0").strip());
        return Math.max(MIN_MS, Math.min(intervalMs, Long.MAX_VALUE / MIN_INTERVALS) * MIN_INTERVALS);
    }

    /** Returns the configuration with which this node compacts a log. */
    public static LogConfig applyTo(LogConfig log, ConfigLayers node) {
        CompactionConfig own = log.compaction();
        long holdMs = ms(node);
        if (own.deleteRetentionMs() >= holdMs) {
            return log;
        }
        return new LogConfig(
                log.segments(),
                log.flush(),
                log.retention(),
                new CompactionConfig(own.compacts(), holdMs, own.minLagMs(), own.maxLagMs(), own.minDirtyRatio()),
                log.records(),
                log.compression(),
                log.replication());
    }
}
