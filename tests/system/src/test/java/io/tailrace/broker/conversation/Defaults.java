// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/** The value that an ordinary client would write into each field, by its name. */
final class Defaults {

    /** A consumer's subscription to a topic {@code a}, as its assignor writes it. */
    static final String SUBSCRIPTION = "\0\0\0\0\0\1\0\1a\0\0\0\0";

    private static final Map<String, Object> VALUES = Map.ofEntries(
            Map.entry("name", "~a"),
            Map.entry("topic", "~a"),
            Map.entry("topic_name", "~a"),
            Map.entry("topic_names", List.of("~a")),
            Map.entry("topic_id", Learned.topicId("~a")),
            Map.entry("partitions", List.of(0)),
            Map.entry("partition_indexes", List.of(0)),
            Map.entry("num_partitions", 2),
            Map.entry("replication_factor", 1),
            Map.entry("assignments", List.of()),
            Map.entry("configs", List.of()),
            Map.entry("count", 3),
            Map.entry("replicas", List.of(1)),
            Map.entry("broker_ids", List.of(1)),
            Map.entry("replica_id", -1),
            Map.entry("node_id", -1),
            Map.entry("timeout_ms", 10_000),
            Map.entry("acks", -1),
            Map.entry("records", SentBatch.plain(2)),
            Map.entry("max_bytes", 1 << 20),
            Map.entry("partition_max_bytes", 1 << 20),
            Map.entry("session_epoch", -1),
            Map.entry("forgotten_topics_data", List.of()),
            Map.entry("current_leader_epoch", -1),
            Map.entry("last_fetched_epoch", -1),
            Map.entry("log_start_offset", -1L),
            Map.entry("timestamp", -1L),
            Map.entry("group_id", "~g"),
            Map.entry("groups", List.of("~g")),
            Map.entry("group_ids", List.of("~g")),
            Map.entry("groups_names", List.of("~g")),
            Map.entry("key", "~g"),
            Map.entry("coordinator_keys", List.of("~g")),
            Map.entry("member_id", new Learned("member_id", "")),
            Map.entry("generation_id", new Learned("generation_id", -1)),
            Map.entry("generation_id_or_member_epoch", new Learned("generation_id", -1)),
            Map.entry("committed_offset", 5L),
            Map.entry("committed_leader_epoch", -1),
            Map.entry("committed_metadata", "note"),
            Map.entry("retention_time_ms", -1L),
            Map.entry("session_timeout_ms", 30_000),
            Map.entry("rebalance_timeout_ms", 30_000),
            Map.entry("protocol_type", "consumer"),
            Map.entry("protocol_name", "range"),
            Map.entry("protocols.name", "range"),
            Map.entry("protocols.metadata", SUBSCRIPTION),
            Map.entry("assignment", "to do"),
            Map.entry("producer_id", new Learned("producer_id", 4_711L)),
            Map.entry("producer_epoch", new Learned("producer_epoch", 0)),
            Map.entry("transaction_timeout_ms", 60_000),
            Map.entry("duration_filter", -1L),
            Map.entry("response_partition_limit", 2_000),
            Map.entry("resource_type", 2),
            Map.entry("resource_name", "~a"),
            Map.entry("resource_type_filter", 2),
            Map.entry("resource_name_filter", "~a"),
            Map.entry("pattern_type_filter", 3),
            Map.entry("resource_pattern_type", 3),
            Map.entry("principal", "User:~u"),
            Map.entry("host", "*"),
            Map.entry("operation", 3),
            Map.entry("permission_type", 3),
            Map.entry("entity_type", "user"),
            Map.entry("entity_name", "~u"),
            Map.entry("match", "~u"),
            Map.entry("ops.key", "producer_byte_rate"),
            Map.entry("ops.value", 1e9),
            Map.entry("endpoint_type", 1),
            Map.entry("client_software_name", "conversation"),
            Map.entry("client_software_version", "1"),
            Map.entry("member_epoch", new Learned("member_epoch", 0)),
            Map.entry("coordinator_epoch", 0),
            Map.entry("max_records", 500),
            Map.entry("batch_size", 500),
            Map.entry("acknowledge_types", List.of(1)),
            Map.entry("state_batches", List.of()));

    private static final Map<String, Object> TRANSACTIONAL = Map.of("transactional_id", "~x");

    private static final Map<ApiKeys, Map<String, Object>> OF_API = Map.ofEntries(
            Map.entry(ApiKeys.METADATA, Map.of("topic_id", "")),
            Map.entry(ApiKeys.DELETE_TOPICS, Map.of("topic_id", "")),
            Map.entry(ApiKeys.INIT_PRODUCER_ID, Map.of("producer_id", -1L, "producer_epoch", -1)),
            Map.entry(ApiKeys.OFFSET_FETCH, Map.of("member_epoch", -1, "member_id", "")),
            Map.entry(ApiKeys.LIST_TRANSACTIONS, Map.of("transactional_id_pattern", "~.*")),
            Map.entry(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, Map.of("name", "~u")),
            Map.entry(ApiKeys.DESCRIBE_QUORUM, Map.of("topic_name", "__cluster_metadata")),
            Map.entry(ApiKeys.UPDATE_FEATURES, Map.of("feature_updates", List.of(), "validate_only", true)),
            Map.entry(ApiKeys.ADD_PARTITIONS_TO_TXN, TRANSACTIONAL),
            Map.entry(ApiKeys.ADD_OFFSETS_TO_TXN, TRANSACTIONAL),
            Map.entry(ApiKeys.END_TXN, TRANSACTIONAL),
            Map.entry(ApiKeys.TXN_OFFSET_COMMIT, TRANSACTIONAL));

    private Defaults() {}

    /** @param pairs of a field, or the end of its path, and its value */
    static Map<String, Object> with(ApiKeys api, Object... pairs) {
        Map<String, Object> values = new HashMap<>(VALUES);
        values.putAll(OF_API.getOrDefault(api, Map.of()));
        for (int i = 0; i < pairs.length; i += 2) {
            values.put((String) pairs[i], pairs[i + 1]);
        }
        return values;
    }
}
