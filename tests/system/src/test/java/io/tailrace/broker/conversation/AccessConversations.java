// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.ALTER_CLIENT_QUOTAS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_USER_SCRAM_CREDENTIALS;
import static org.apache.kafka.common.protocol.ApiKeys.API_VERSIONS;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_ACLS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_ACLS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_ACLS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CLIENT_QUOTAS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CLUSTER;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_QUORUM;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS;
import static org.apache.kafka.common.protocol.ApiKeys.METADATA;
import static org.apache.kafka.common.protocol.ApiKeys.UPDATE_FEATURES;

import java.util.List;
import java.util.Map;

/** About access rules and quotas, and about the cluster. */
final class AccessConversations {

    private AccessConversations() {}

    static void quotas(Talk talk) {
        String type = talk.one("user", "client-id", "ip", "group");
        String name = type.equals("ip") ? talk.one(address(talk), "nowhere.invalid") : "~u";
        for (int i = 0; i < 2; i++) {
            talk.ask(
                    ALTER_CLIENT_QUOTAS,
                    "entity_type",
                    type,
                    "entity_name",
                    name,
                    "ops.key",
                    talk.one(
                            "producer_byte_rate",
                            "consumer_byte_rate",
                            "request_percentage",
                            "connection_creation_rate",
                            "controller_mutation_rate",
                            "odd_rate"),
                    "ops.value",
                    talk.one(1e9, 5.0, 0.5, 0.0, -1.0),
                    "remove",
                    talk.chance(4),
                    "validate_only",
                    talk.chance(5));
        }
        talk.ask(DESCRIBE_CLIENT_QUOTAS, "components.entity_type", type, "match", name, "strict", talk.chance(2));
        talk.ask(
                DESCRIBE_CLIENT_QUOTAS,
                "components",
                List.of(
                        Map.of("entity_type", "user", "match_type", talk.number(4), "match", "~u"),
                        Map.of("entity_type", talk.one("client-id", "user"), "match_type", 0, "match", "~u")));
        talk.ask(
                ALTER_CLIENT_QUOTAS,
                "entity_type",
                type,
                "entity_name",
                name,
                "ops.key",
                "producer_byte_rate",
                "remove",
                true);
    }

    /** Names begin with the conversation's own; an address cannot. */
    private static String address(Talk talk) {
        return "10." + talk.number(256) + "." + talk.number(256) + "." + talk.number(256);
    }

    static void rules(Talk talk) {
        for (int i = 0; i < 2; i++) {
            talk.ask(
                    CREATE_ACLS,
                    "resource_type",
                    talk.one(2, 3, 5),
                    "resource_pattern_type",
                    talk.one(3, 4, 1),
                    "operation",
                    talk.one(2, 3, 4, 8, 9, 15),
                    "permission_type",
                    talk.one(2, 3, 1),
                    "principal",
                    talk.one("User:~u", "User:~u", "~u"));
        }
        talk.ask(
                DESCRIBE_ACLS,
                "resource_type_filter",
                talk.one(1, 2, 3),
                "pattern_type_filter",
                talk.one(1, 2, 3, 4),
                "operation",
                talk.one(1, 3),
                "permission_type",
                1);
        talk.ask(
                DELETE_ACLS,
                "resource_type_filter",
                talk.one(1, 2),
                "pattern_type_filter",
                talk.one(1, 2, 3),
                "operation",
                1,
                "permission_type",
                1);
        talk.ask(
                DESCRIBE_ACLS,
                "resource_type_filter",
                1,
                "pattern_type_filter",
                1,
                "operation",
                1,
                "permission_type",
                1);
    }

    static void passwords(Talk talk) {
        talk.ask(
                ALTER_USER_SCRAM_CREDENTIALS,
                "deletions",
                List.of(),
                "upsertions.name",
                talk.one("~u", "~u", ""),
                "upsertions.mechanism",
                talk.number(4),
                "iterations",
                talk.one(4_096, 4_096, 100, 100_000),
                "salt",
                "salt",
                "salted_password",
                "password");
        talk.ask(
                DESCRIBE_USER_SCRAM_CREDENTIALS,
                "users",
                talk.one(List.of("~u"), List.of("~u", "~nobody"), List.of("~u", "~u")));
        talk.ask(
                ALTER_USER_SCRAM_CREDENTIALS,
                "upsertions",
                List.of(),
                "deletions.name",
                talk.one("~u", "~nobody"),
                "deletions.mechanism",
                talk.number(3));
        talk.ask(DESCRIBE_USER_SCRAM_CREDENTIALS);
    }

    static void cluster(Talk talk) {
        talk.ask(API_VERSIONS);
        talk.ask(
                DESCRIBE_CLUSTER,
                "include_cluster_authorized_operations",
                talk.chance(2),
                "endpoint_type",
                talk.one(1, 1, 2));
        talk.ask(DESCRIBE_QUORUM);
        talk.ask(METADATA, "topics", List.of());
        talk.ask(
                DESCRIBE_CONFIGS,
                "resource_type",
                4,
                "resource_name",
                talk.one("1", "", "9"),
                "include_synonyms",
                talk.chance(2),
                "configuration_keys",
                List.of("log.retention.ms", "num.partitions", "auto.create.topics.enable", "log.cleaner.threads"));
        talk.askWell(
                UPDATE_FEATURES,
                1,
                "feature_updates",
                List.of(Map.of(
                        "feature",
                        talk.one("metadata.version", "transaction.version", "odd"),
                        "max_version_level",
                        talk.number(3),
                        "upgrade_type",
                        1)));
    }
}
