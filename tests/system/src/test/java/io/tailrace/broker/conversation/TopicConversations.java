// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.ALTER_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_PARTITION_REASSIGNMENTS;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_PARTITIONS;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_LOG_DIRS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_TOPIC_PARTITIONS;
import static org.apache.kafka.common.protocol.ApiKeys.ELECT_LEADERS;
import static org.apache.kafka.common.protocol.ApiKeys.INCREMENTAL_ALTER_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_CONFIG_RESOURCES;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_PARTITION_REASSIGNMENTS;
import static org.apache.kafka.common.protocol.ApiKeys.METADATA;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** About topics: their metadata, placement and settings. */
final class TopicConversations {

    private static final String[][] SETTINGS = {
        {"retention.ms", "1000"},
        {"retention.ms", "-2"},
        {"retention.ms", "soon"},
        {"cleanup.policy", "compact"},
        {"cleanup.policy", "compact,delete"},
        {"cleanup.policy", "none"},
        {"segment.bytes", "1048576"},
        {"segment.bytes", "1"},
        {"max.message.bytes", "100"},
        {"min.insync.replicas", "2"},
        {"min.insync.replicas", "0"},
        {"compression.type", "zstd"},
        {"compression.type", "lzma"},
        {"message.timestamp.type", "LogAppendTime"},
        {"unclean.leader.election.enable", "true"},
        {"unclean.leader.election.enable", "maybe"},
        {"flush.messages", "1"},
        {"min.cleanable.dirty.ratio", "0.1"},
        {"min.cleanable.dirty.ratio", "2"},
        {"leader.replication.throttled.replicas", "*"},
        {"leader.replication.throttled.replicas", "0:1"},
        {"leader.replication.throttled.replicas", "x"},
        {"remote.storage.enable", "true"},
        {"no.such.key", "1"},
        {"", "1"},
        {"segment.ms", ""},
        {"retention.bytes", " 5 "}
    };

    private TopicConversations() {}

    private static Map<String, Object> setting(Talk talk) {
        String[] setting = talk.one(SETTINGS);
        return talk.chance(12)
                ? Map.of("configs.name", setting[0], "name", setting[0])
                : Map.of("name", setting[0], "value", setting[1]);
    }

    /** @param operation 0 sets, 1 deletes, 2 appends, 3 subtracts */
    static Map<String, Object> change(String name, @Nullable String value, int operation) {
        Map<String, Object> change = new HashMap<>(Map.of("name", name, "config_operation", operation));
        if (value != null) {
            change.put("value", value);
        }
        return change;
    }

    static void topics(Talk talk) {
        talk.ask(CREATE_TOPICS, "name", "~c", "configs", List.of(setting(talk)), "validate_only", talk.chance(4));
        talk.ask(
                METADATA,
                "topics",
                talk.one(null, List.of(), List.of("~a", "~nobody", "~c")),
                "include_topic_authorized_operations",
                true);
        talk.ask(
                DESCRIBE_TOPIC_PARTITIONS,
                "topics",
                List.of("~c", "~a", "~nobody"),
                "response_partition_limit",
                talk.one(1, 3, 2_000));
        talk.ask(DELETE_TOPICS, "topics", List.of("~c", "~nobody"), "topic_names", List.of("~c", "~nobody"));
        talk.ask(METADATA, "topics", List.of("~c"));
        talk.ask(CREATE_TOPICS, "topics", List.of("~c", "~a"));
        if (talk.chance(2)) {
            talk.ask(METADATA, "topic_id", Learned.topicId("~c"), "topics.name", null);
        }
    }

    static void partitions(Talk talk) {
        talk.ask(
                CREATE_PARTITIONS,
                "count",
                talk.one(1, 2, 3, 4),
                "assignments",
                talk.one(null, null, List.of(List.of(1))));
        talk.ask(METADATA, "topics", List.of("~a"));
        talk.ask(
                CREATE_TOPICS,
                "name",
                "~c",
                "num_partitions",
                -1,
                "replication_factor",
                talk.one(-1, 1, 2),
                "assignments",
                talk.one(List.of(), List.of(Map.of("partition_index", 0, "broker_ids", List.of(talk.one(1, 9))))));
        talk.ask(
                DESCRIBE_TOPIC_PARTITIONS,
                "topics",
                List.of("~a", "~b"),
                "response_partition_limit",
                3,
                "cursor",
                Map.of("topic_name", talk.one("~a", "~b", "~c"), "partition_index", talk.one(0, 1, 5)));
        talk.ask(CREATE_PARTITIONS, "topics", List.of("~nobody", "~c"), "count", 2, "validate_only", true);
    }

    static void placement(Talk talk) {
        talk.ask(
                ALTER_PARTITION_REASSIGNMENTS,
                "replicas",
                talk.one(List.of(1), null, List.of(1, 1), List.of(9), List.of(), List.of(1, 9)),
                "allow_replication_factor_change",
                talk.chance(2));
        talk.ask(LIST_PARTITION_REASSIGNMENTS, "topics", talk.one(null, List.of("~a"), List.of("~nobody")));
        talk.ask(
                ELECT_LEADERS,
                "election_type",
                talk.number(2),
                "topic_partitions",
                talk.one(List.of("~a"), List.of("~a", "~nobody")),
                "partitions",
                talk.one(List.of(0), List.of(0, 1, 7)));
        talk.ask(DESCRIBE_LOG_DIRS, "topics", talk.one(List.of("~a"), List.of("~nobody", "~b")));
    }

    static void configs(Talk talk) {
        for (int i = 0; i < 3; i++) {
            String[] setting = talk.one(SETTINGS);
            boolean append = setting[0].equals("cleanup.policy") || talk.chance(8);
            talk.ask(
                    INCREMENTAL_ALTER_CONFIGS,
                    "configs",
                    List.of(change(
                            setting[0], talk.chance(10) ? null : setting[1], append ? talk.number(5) : talk.number(2))),
                    "validate_only",
                    talk.chance(5),
                    "resource_name",
                    talk.one("~a", "~a", "~a", "~nobody"));
        }
        if (talk.chance(2)) {
            talk.ask(ALTER_CONFIGS, "configs", List.of(setting(talk), setting(talk)), "validate_only", talk.chance(5));
        }
        talk.ask(
                DESCRIBE_CONFIGS,
                "configuration_keys",
                talk.one(null, List.of("retention.ms", "cleanup.policy", "no.such.key")),
                "include_synonyms",
                talk.chance(2),
                "include_documentation",
                talk.chance(6));
        talk.ask(
                INCREMENTAL_ALTER_CONFIGS,
                "resource_type",
                32,
                "resource_name",
                "~g",
                "configs",
                List.of(change(
                        talk.one(
                                "consumer.session.timeout.ms",
                                "consumer.heartbeat.interval.ms",
                                "share.isolation.level",
                                "none"),
                        talk.one("50000", "6000", "1"),
                        0)));
        talk.ask(
                DESCRIBE_CONFIGS,
                "resource_type",
                32,
                "resource_name",
                "~g",
                "configuration_keys",
                null,
                "include_synonyms",
                true);
        talk.ask(LIST_CONFIG_RESOURCES, "resource_types", List.of(talk.one(2, 32, 16)));
    }
}
