// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;

/** Finds the changes of a topic's settings that can delete records. A value that is not known counts as the worst. */
record RecordLoss(Map<String, String> before, Map<String, String> after) {

    private static final String POLICY = TopicConfig.CLEANUP_POLICY_CONFIG;

    /** Returns the settings that can delete records. */
    static List<String> causes(Change change, Map<String, String> defaults) {
        Map<String, String> before = new HashMap<>(defaults);
        before.putAll(change.before());
        Map<String, String> after = new HashMap<>(defaults);
        after.putAll(change.after());
        return Stream.concat(change.set().keySet().stream(), change.unset().stream())
                .filter(new RecordLoss(before, after)::deletes)
                .toList();
    }

    private boolean deletes(String key) {
        return switch (key) {
            case POLICY ->
                Stream.of("delete", "compact")
                        .anyMatch(it ->
                                will(it) && !before.getOrDefault(POLICY, "").contains(it));
            case TopicConfig.RETENTION_MS_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG -> will("delete") && shrinks(key);
            case TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, TopicConfig.DELETE_RETENTION_MS_CONFIG ->
                will("compact") && shrinks(key);
            case TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG -> becomes(key, "false");
            case TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG -> becomes(key, "true");
            case "durable.streams.version" -> becomes(key, "2");
            default -> false;
        };
    }

    private boolean will(String policy) {
        return after.getOrDefault(POLICY, policy).contains(policy);
    }

    private boolean becomes(String key, String value) {
        return after.getOrDefault(key, value).equalsIgnoreCase(value) && !value.equalsIgnoreCase(before.get(key));
    }

    private boolean shrinks(String key) {
        try {
            return limit(after.getOrDefault(key, "0")) < limit(before.getOrDefault(key, "-1"));
        } catch (NumberFormatException invalid) {
            return false; // the cluster rejects the value, with a better message
        }
    }

    private static long limit(String text) {
        long limit = Long.parseLong(text);
        return limit < 0 ? Long.MAX_VALUE : limit;
    }
}
