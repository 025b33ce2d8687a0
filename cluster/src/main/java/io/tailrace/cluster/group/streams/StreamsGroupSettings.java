// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.config.GroupConfigs;
import io.tailrace.cluster.group.consumer.ConsumerGroupSettings.Bounded;
import java.util.Map;

/**
 * The broker's settings for streams groups, with Kafka's property names in brackets. Each may be set for one group, as
 * {@code streams.…}.
 *
 * @param session after how long a silent member is removed [group.streams.session.timeout.ms, .min.…, .max.…]
 * @param heartbeat how often members send heartbeats [group.streams.heartbeat.interval.ms, .min.…, .max.…]
 * @param assignment the minimum time between two target assignments of a group [group.streams.assignment.interval.ms,
 *     .min.…, .max.…]
 * @param maxSize members a group may have [group.streams.max.size]
 * @param standbys the number of standby replicas of each task [group.streams.num.standby.replicas, .max.…]
 * @param initialDelayMs how long the first assignment waits for more members [group.streams.initial.rebalance.delay.ms]
 * @param warmup how state is copied before its task moves
 */
public record StreamsGroupSettings(
        Bounded session,
        Bounded heartbeat,
        Bounded assignment,
        int maxSize,
        Bounded standbys,
        int initialDelayMs,
        Warmup warmup) {

    /**
     * The settings for warm-up replicas, which copy a task's state before the task moves.
     *
     * @param replicas the maximum number in a group; with 0, tasks move at once [group.streams.num.warmup.replicas]
     * @param acceptableLag the maximum lag, in offsets, at which the task moves [group.streams.acceptable.recovery.lag]
     * @param offsetIntervalMs how often members report offsets [group.streams.task.offset.interval.ms]
     */
    public record Warmup(int replicas, long acceptableLag, int offsetIntervalMs) {}

    /** Kafka's defaults. */
    public static final StreamsGroupSettings DEFAULT = new StreamsGroupSettings(
            new Bounded(45_000, 45_000, 60_000),
            new Bounded(5_000, 5_000, 15_000),
            new Bounded(1_000, 0, 15_000),
            Integer.MAX_VALUE,
            new Bounded(0, 0, 2),
            3_000,
            new Warmup(2, 10_000, 60_000));

    int sessionTimeoutMs(Map<String, String> groupConfigs) {
        return session.of(groupConfigs.get(GroupConfigs.STREAMS_SESSION_TIMEOUT_MS_CONFIG));
    }

    int heartbeatIntervalMs(Map<String, String> groupConfigs) {
        return heartbeat.of(groupConfigs.get(GroupConfigs.STREAMS_HEARTBEAT_INTERVAL_MS_CONFIG));
    }

    int assignmentIntervalMs(Map<String, String> groupConfigs) {
        return assignment.of(groupConfigs.get(GroupConfigs.STREAMS_ASSIGNMENT_INTERVAL_MS_CONFIG));
    }

    int standbys(Map<String, String> groupConfigs) {
        return standbys.of(groupConfigs.get(GroupConfigs.STREAMS_NUM_STANDBY_REPLICAS_CONFIG));
    }

    int initialDelayMs(Map<String, String> groupConfigs) {
        String own = groupConfigs.get(GroupConfigs.STREAMS_INITIAL_REBALANCE_DELAY_MS_CONFIG);
        return own == null ? initialDelayMs : Integer.parseInt(own.trim());
    }

    public StreamsGroupSettings withMaxSize(int size) {
        return new StreamsGroupSettings(session, heartbeat, assignment, size, standbys, initialDelayMs, warmup);
    }
}
