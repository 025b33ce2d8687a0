// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.config.GroupConfigs;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The broker's settings for consumer groups, with Kafka's property names in brackets.
 *
 * @param session after how long a silent member is removed [group.consumer.session.timeout.ms, .min.…, .max.…]
 * @param heartbeat how often members send heartbeats [group.consumer.heartbeat.interval.ms, .min.…, .max.…]
 * @param movingHeartbeatMs the shortest heartbeat interval during a rebalance; see {@link ConsumerRebalance}
 *     [group.consumer.rebalance.heartbeat.interval.ms, which Kafka does not have]
 * @param assignment the minimum time between two target assignments of a group [group.consumer.assignment.interval.ms,
 *     .min.…, .max.…]
 * @param maxSize members a group may have [group.consumer.max.size]
 * @param regexRefreshMs how often topic patterns are resolved again even if no topic changed
 *     [group.consumer.regex.refresh.interval.ms]
 * @param migration which live groups may change their protocol [group.consumer.migration.policy]
 */
public record ConsumerGroupSettings(
        Bounded session,
        Bounded heartbeat,
        int movingHeartbeatMs,
        Bounded assignment,
        int maxSize,
        long regexRefreshMs,
        MigrationPolicy migration) {

    /**
     * Kafka's defaults, except for the minimum time between two assignments, which is 0 here. Kafka sets it to one
     * second to limit the load on its coordinators.
     */
    public static final ConsumerGroupSettings DEFAULT = new ConsumerGroupSettings(
            new Bounded(45_000, 45_000, 60_000),
            new Bounded(5_000, 5_000, 15_000),
            100,
            new Bounded(0, 0, 15_000),
            Integer.MAX_VALUE,
            600_000,
            MigrationPolicy.BIDIRECTIONAL);

    /**
     * A default value, with the bounds for a group that overrides it.
     *
     * @param valueMs the default
     */
    public record Bounded(int valueMs, int minMs, int maxMs) {

        /**
         * Returns the group's override or the default. Clamps the override, because the bounds may have changed since
         * it was set.
         */
        public int of(@Nullable String own) {
            return own == null ? valueMs : Math.clamp(Integer.parseInt(own.trim()), minMs, maxMs);
        }
    }

    int sessionTimeoutMs(Map<String, String> groupConfigs) {
        return session.of(groupConfigs.get(GroupConfigs.CONSUMER_SESSION_TIMEOUT_MS_CONFIG));
    }

    int heartbeatIntervalMs(Map<String, String> groupConfigs) {
        return heartbeat.of(groupConfigs.get(GroupConfigs.CONSUMER_HEARTBEAT_INTERVAL_MS_CONFIG));
    }

    int assignmentIntervalMs(Map<String, String> groupConfigs) {
        return assignment.of(groupConfigs.get(GroupConfigs.CONSUMER_ASSIGNMENT_INTERVAL_MS_CONFIG));
    }

    public ConsumerGroupSettings withMaxSize(int size) {
        return new ConsumerGroupSettings(
                session, heartbeat, movingHeartbeatMs, assignment, size, regexRefreshMs, migration);
    }
}
