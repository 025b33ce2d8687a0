// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.GroupConfigs;
import io.tailrace.cluster.group.consumer.ConsumerGroupSettings;
import io.tailrace.cluster.group.consumer.MigrationPolicy;
import java.util.List;
import java.util.stream.Stream;

/** The keys for groups of the consumer protocol (KIP-848), and their values. */
final class ConsumerGroupConfigKeys {

    private static final BoundedKey SESSION =
            BoundedKey.of(GroupConfigs.CONSUMER_SESSION_TIMEOUT_MS_CONFIG, 1, 45_000, 60_000, "milliseconds");
    private static final BoundedKey HEARTBEAT =
            BoundedKey.of(GroupConfigs.CONSUMER_HEARTBEAT_INTERVAL_MS_CONFIG, 1, 5_000, 15_000, "milliseconds");
    private static final BoundedKey ASSIGNMENT =
            BoundedKey.of(GroupConfigs.CONSUMER_ASSIGNMENT_INTERVAL_MS_CONFIG, 0, 0, 15_000, "milliseconds");
    static final Key<Integer> REBALANCE_HEARTBEAT = Key.integer(
            "group.consumer.rebalance.heartbeat.interval.ms",
            100,
            10,
            "milliseconds",
            "Heartbeat interval right after a group has changed, so that rebalances end quickly. It then grows to"
                    + " group.consumer.heartbeat.interval.ms. Kafka has no such key; set both to the same value for Kafka's behaviour.");
    static final Key<Integer> MAX_SIZE = Key.integer(
            "group.consumer.max.size",
            Integer.MAX_VALUE,
            1,
            "members",
            "Maximum members of a consumer group (KIP-848).");
    static final Key<Integer> REGEX_REFRESH = Key.integer(
            "group.consumer.regex.refresh.interval.ms",
            600_000,
            10_000,
            "milliseconds",
            "How often topic patterns are matched again when no topic was created or deleted.");
    static final Key<String> MIGRATION = Key.choice(
            "group.consumer.migration.policy",
            "bidirectional",
            List.of("disabled", "upgrade", "downgrade", "bidirectional"),
            "Directions in which a group with members may migrate between the classic and the consumer protocol. An empty"
                    + " group can always migrate.");

    static final List<Key<?>> KEYS = Stream.<List<Key<?>>>of(
                    SESSION.keys(),
                    HEARTBEAT.keys(),
                    List.of(REBALANCE_HEARTBEAT),
                    ASSIGNMENT.keys(),
                    List.of(MAX_SIZE, REGEX_REFRESH, MIGRATION))
            .flatMap(List::stream)
            .toList();

    private ConsumerGroupConfigKeys() {}

    static ConsumerGroupSettings from(Settings settings) {
        return new ConsumerGroupSettings(
                SESSION.from(settings),
                HEARTBEAT.from(settings),
                settings.get(REBALANCE_HEARTBEAT),
                ASSIGNMENT.from(settings),
                settings.get(MAX_SIZE),
                settings.get(REGEX_REFRESH),
                MigrationPolicy.of(settings.get(MIGRATION)));
    }
}
