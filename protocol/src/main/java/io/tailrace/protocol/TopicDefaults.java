// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The configs that the controller adds to a special kind of topic, unless the request sets them. {@code tailrace apply} uses them to
 * distinguish defaults from manual changes.
 */
public final class TopicDefaults {

    /** The largest batch of a view. It holds a full batch, the largest row, and that row's copy under a new key. */
    public static final int VIEW_BATCH_BYTES = 4 << 20;

    public static final String STREAMS_VERSION_CONFIG = "durable.streams.version";

    /** The batch size limit of durable streams: the largest append, 16 MiB, plus the overhead of its records. */
    private static final int STREAM_BATCH_BYTES = 20 << 20;

    private static final long VIEW_MIN_LAG_MS = 600_000;
    private static final String ONE_DAY_MS = "86400000";

    private TopicDefaults() {}

    /** Returns the defaults of a view. They override those of the node, so that a deleted row leaves the log in a known time. */
    public static Map<String, String> ofView(Map<String, String> requested) {
        // The minimum lag spares slow stores a rebuild. It must not exceed the maximum lag.
        String maxLagMs = requested
                .getOrDefault(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, ONE_DAY_MS)
                .strip();
        boolean isShort = maxLagMs.matches("\\d{1,18}") && Long.parseLong(maxLagMs) < VIEW_MIN_LAG_MS;
        return Map.of(
                TopicConfig.CLEANUP_POLICY_CONFIG,
                TopicConfig.CLEANUP_POLICY_COMPACT,
                TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
                Long.toString(isShort ? 0 : VIEW_MIN_LAG_MS),
                TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
                ONE_DAY_MS,
                TopicConfig.SEGMENT_MS_CONFIG,
                ONE_DAY_MS,
                TopicConfig.DELETE_RETENTION_MS_CONFIG,
                ONE_DAY_MS,
                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                Integer.toString(VIEW_BATCH_BYTES));
    }

    /** Returns the defaults of a topic of durable streams. Unless it is compacted, it keeps each stream whole until the stream ends. */
    public static Map<String, String> ofStreams(Map<String, String> requested) {
        Map<String, String> configs = new TreeMap<>();
        configs.put(STREAMS_VERSION_CONFIG, "2");
        configs.put(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(STREAM_BATCH_BYTES));
        configs.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
        if (requested
                .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                .contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
            return configs;
        }
        configs.put(TopicConfig.RETENTION_MS_CONFIG, "-1");
        configs.put(TopicConfig.RETENTION_BYTES_CONFIG, "-1");
        // The cleaner visits only closed segments, and by default only when half of the log is new.
        configs.put(TopicConfig.SEGMENT_MS_CONFIG, ONE_DAY_MS);
        if (!requested.containsKey(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG)) {
            configs.put(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, ONE_DAY_MS);
        }
        return configs;
    }

    /** Returns the configs that a scheduling topic requires. Retention would delete waiting records, and a delay must not count from a producer's timestamp. */
    public static Map<String, String> ofSchedules() {
        return new TreeMap<>(Map.of(
                TopicConfig.CLEANUP_POLICY_CONFIG,
                TopicConfig.CLEANUP_POLICY_COMPACT,
                TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
                "LogAppendTime"));
    }
}
