// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import io.tailrace.protocol.view.ViewDefinition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The settings that a topic gets without any file. They are no drift. */
public final class TopicPresets {

    private static final String ONE_DAY_MS = "86400000";
    private static final String TEN_MINUTES_MS = "600000";
    private static final String MIN_LAG = "min.compaction.lag.ms";

    /** The settings with which commands move replicas, recall a topic or continue a view. */
    private static final Set<String> OF_COMMANDS = Set.of(
            Fields.REPLICATION_FACTOR,
            "leader.replication.throttled.replicas",
            "follower.replication.throttled.replicas",
            "remote.log.recall",
            ViewDefinition.SKIP);

    private static final Map<String, String> OF_STREAMS = Map.of(
            "durable.streams.version", "2",
            "max.message.bytes", "20971520",
            "cleanup.policy", "delete",
            "retention.ms", "-1",
            "retention.bytes", "-1",
            "segment.ms", ONE_DAY_MS,
            "max.compaction.lag.ms", ONE_DAY_MS);

    private static final Map<String, String> OF_VIEWS = Map.of(
            "cleanup.policy",
            "compact",
            "max.compaction.lag.ms",
            ONE_DAY_MS,
            "segment.ms",
            ONE_DAY_MS,
            "delete.retention.ms",
            ONE_DAY_MS,
            "max.message.bytes",
            "4194304");

    private static final Map<String, String> OF_SCHEDULES =
            Map.of("cleanup.policy", "compact", "message.timestamp.type", "LogAppendTime");

    private TopicPresets() {}

    /** Returns the settings that the controller adds when it creates a topic with these fields. */
    static Map<String, String> of(Map<String, String> fields) {
        if (ViewDefinition.isView(fields)) {
            Map<String, String> presets = new HashMap<>(OF_VIEWS);
            presets.put(MIN_LAG, fields.containsKey("max.compaction.lag.ms") ? "0" : TEN_MINUTES_MS);
            return presets;
        }
        if (fields.containsKey(Fields.SCHEDULE_TARGET)) {
            return OF_SCHEDULES;
        }
        return Boolean.parseBoolean(fields.get("durable.streams.enable")) ? OF_STREAMS : Map.of();
    }

    /** Returns true if a node or a command, rather than a user, may have chosen this field's value. */
    public static boolean isAutomatic(String field, Map<String, String> fields) {
        // An existing view always has a maximum lag, and does not tell whether its creator has named it.
        boolean isLagOfView =
                ViewDefinition.isView(fields) && field.equals(MIN_LAG) && TEN_MINUTES_MS.equals(fields.get(field));
        return isLagOfView
                || OF_COMMANDS.contains(field)
                || fields.getOrDefault(field, "").equals(of(fields).get(field));
    }
}
