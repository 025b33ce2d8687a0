// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import io.tailrace.cluster.metadata.Outcome;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Validates a group's overrides beyond their syntax. They must be within the broker's limits, and the session timeout
 * must exceed the heartbeat interval.
 */
final class GroupConfigChecks {

    private static final List<String> KINDS = List.of("consumer", "share", "streams");

    private static final String DEAD_LETTER_PREFIX = "errors.deadletterqueue.topic.name.prefix";

    private GroupConfigChecks() {}

    static Outcome check(ConfigLayers node, Map<String, String> overrides) {
        for (Map.Entry<String, String> set : overrides.entrySet()) {
            Outcome limits = withinLimits(node, set.getKey(), set.getValue());
            if (!limits.isOk()) {
                return limits;
            }
        }
        String letters = GroupConfigs.deadLetterTopic(overrides);
        String prefix = node.value(DEAD_LETTER_PREFIX);
        if (!letters.isEmpty() && prefix != null && !letters.startsWith(prefix)) {
            return Outcome.refused(
                    Errors.INVALID_CONFIG,
                    GroupConfigs.DEAD_LETTER_TOPIC_CONFIG + " must start with " + prefix + " (" + DEAD_LETTER_PREFIX
                            + ")");
        }
        for (String kind : KINDS) {
            String session = kind + ".session.timeout.ms";
            String heartbeat = kind + ".heartbeat.interval.ms";
            boolean touched = overrides.containsKey(session) || overrides.containsKey(heartbeat);
            if (touched && value(node, session, overrides) <= value(node, heartbeat, overrides)) {
                return Outcome.refused(Errors.INVALID_CONFIG, session + " must be greater than " + heartbeat);
            }
        }
        return Outcome.ok();
    }

    /**
     * Checks a group setting against the broker's minimum and maximum for it. For example,
     * {@code consumer.session.timeout.ms} must lie between {@code group.consumer.min.session.timeout.ms} and
     * {@code group.consumer.max.session.timeout.ms}.
     */
    private static Outcome withinLimits(ConfigLayers node, String name, String text) {
        int dot = name.indexOf('.');
        String kind = "group." + name.substring(0, dot);
        String rest = name.substring(dot);
        Long lowest = number(node.value(kind + ".min" + rest));
        if (lowest != null && Long.parseLong(text.trim()) < lowest) {
            return Outcome.refused(
                    Errors.INVALID_CONFIG, name + " must be greater than or equal to " + kind + ".min" + rest);
        }
        // Kafka's name for the limit of streams.num.standby.replicas has no "num".
        String max = kind + ".max" + (rest.equals(".num.standby.replicas") ? ".standby.replicas" : rest);
        Long highest = number(node.value(max));
        if (highest != null && Long.parseLong(text.trim()) > highest) {
            return Outcome.refused(Errors.INVALID_CONFIG, name + " must be less than or equal to " + max);
        }
        return Outcome.ok();
    }

    private static long value(ConfigLayers node, String name, Map<String, String> overrides) {
        return GroupConfigs.SCHEMA
                .key(name)
                .map(key -> node.value(GroupConfigs.SCHEMA, key, overrides))
                .map(text -> Long.parseLong(text.trim()))
                .orElseThrow();
    }

    private static @Nullable Long number(@Nullable String text) {
        return text == null ? null : Long.valueOf(text.trim());
    }
}
