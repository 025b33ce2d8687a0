// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.GroupConfigs;
import io.tailrace.cluster.group.consumer.ConsumerGroupSettings.Bounded;
import io.tailrace.cluster.group.streams.StreamsGroupSettings;
import java.util.List;
import java.util.stream.Stream;

/** The keys for streams groups (KIP-1071), and their values. */
final class StreamsGroupConfigKeys {

    private static final BoundedKey SESSION =
            BoundedKey.of(GroupConfigs.STREAMS_SESSION_TIMEOUT_MS_CONFIG, 1, 45_000, 60_000, "milliseconds");
    private static final BoundedKey HEARTBEAT =
            BoundedKey.of(GroupConfigs.STREAMS_HEARTBEAT_INTERVAL_MS_CONFIG, 1, 5_000, 15_000, "milliseconds");
    private static final BoundedKey ASSIGNMENT =
            BoundedKey.of(GroupConfigs.STREAMS_ASSIGNMENT_INTERVAL_MS_CONFIG, 0, 0, 15_000, "milliseconds");
    static final Key<Integer> MAX_SIZE = Key.integer(
            "group.streams.max.size", Integer.MAX_VALUE, 1, "members", "Maximum members of a streams group.");
    static final Key<Integer> STANDBYS = Key.integer(
            "group.streams.num.standby.replicas",
            0,
            0,
            "replicas",
            "Standby replicas of each task's state, kept on instances that do not run the task.");
    static final Key<Integer> MAX_STANDBYS = Key.integer(
            "group.streams.max.standby.replicas",
            2,
            0,
            "replicas",
            "Maximum streams.num.standby.replicas that a group may set.");
    static final Key<Integer> INITIAL_DELAY = Key.integer(
            "group.streams.initial.rebalance.delay.ms",
            3_000,
            0,
            "milliseconds",
            "How long the first assignment of an empty group waits for further members.");
    static final Key<Integer> WARMUPS = Key.integer(
            "group.streams.num.warmup.replicas",
            2,
            0,
            "replicas",
            "Maximum tasks per group that warm up their state on another instance before they move there. With 0, tasks"
                    + " move at once.");
    static final Key<Long> RECOVERY_LAG = Key.number(
            "group.streams.acceptable.recovery.lag",
            10_000,
            0,
            "offsets",
            "Maximum changelog lag of a warm-up replica when its task moves.");
    static final Key<Integer> TASK_OFFSET_INTERVAL = Key.integer(
            "group.streams.task.offset.interval.ms",
            60_000,
            1,
            "milliseconds",
            "How often members report the progress of their replicas. A replica that has caught up is reported at once.");

    static final List<Key<?>> KEYS = Stream.<List<Key<?>>>of(
                    SESSION.keys(),
                    HEARTBEAT.keys(),
                    ASSIGNMENT.keys(),
                    List.of(
                            MAX_SIZE,
                            STANDBYS,
                            MAX_STANDBYS,
                            INITIAL_DELAY,
                            WARMUPS,
                            RECOVERY_LAG,
                            TASK_OFFSET_INTERVAL))
            .flatMap(List::stream)
            .toList();

    private StreamsGroupConfigKeys() {}

    static StreamsGroupSettings from(Settings settings) {
        return new StreamsGroupSettings(
                SESSION.from(settings),
                HEARTBEAT.from(settings),
                ASSIGNMENT.from(settings),
                settings.get(MAX_SIZE),
                new Bounded(settings.get(STANDBYS), 0, settings.get(MAX_STANDBYS)),
                settings.get(INITIAL_DELAY),
                new StreamsGroupSettings.Warmup(
                        settings.get(WARMUPS), settings.get(RECOVERY_LAG), settings.get(TASK_OFFSET_INTERVAL)));
    }
}
