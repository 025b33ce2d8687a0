// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.DELETE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_COMMIT;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_DESCRIBE;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE;

import java.util.List;
import java.util.Map;

/** About groups of Kafka Streams whose tasks the broker assigns. */
final class StreamsConversations {

    private static final String FIRST = "AAAAAAAAAAAAAAAAAAAAAQ";
    private static final String SECOND = "AAAAAAAAAAAAAAAAAAAAAg";
    private static final Learned EPOCH = new Learned("0.member_epoch", 0);

    private StreamsConversations() {}

    private static void join(Talk talk, String member, Object instance, Map<String, Object> topology) {
        talk.ask(
                STREAMS_GROUP_HEARTBEAT,
                "member_id",
                member,
                "member_epoch",
                0,
                "instance_id",
                instance,
                "process_id",
                "process",
                "active_tasks",
                List.of(),
                "standby_tasks",
                List.of(),
                "warmup_tasks",
                List.of(),
                "topology",
                topology);
    }

    private static void report(Talk talk, String member, Object instance, Object epoch) {
        talk.ask(
                STREAMS_GROUP_HEARTBEAT,
                "member_id",
                member,
                "member_epoch",
                epoch,
                "instance_id",
                instance,
                "rebalance_timeout_ms",
                -1);
    }

    private static Map<String, Object> topology(Talk talk) {
        Map<String, Object> changelog = Map.of(
                "name",
                "~c",
                "partitions",
                talk.one(0, 0, 0, 3),
                "replication_factor",
                talk.one(0, 1),
                "topic_configs",
                List.of(Map.of("key", "cleanup.policy", "value", "compact")));
        Map<String, Object> part = Map.of(
                "subtopology_id",
                "0",
                "source_topics",
                talk.one(List.of("~a"), List.of("~a", "~b"), List.of("~nobody"), List.of("__consumer_offsets")),
                "source_topic_regex",
                talk.one(List.of(), List.of(), List.of(), List.of("~.*")),
                "state_changelog_topics",
                talk.one(List.of(), List.of(), List.of(changelog)),
                "repartition_sink_topics",
                List.of(),
                "repartition_source_topics",
                List.of(),
                "copartition_groups",
                talk.one(List.of(), List.of(Map.of("source_topics", List.of(talk.one(0, 0, 5))))));
        return Map.of(
                "epoch", talk.one(0, 0, 1), "subtopologies", talk.chance(6) ? List.of(part, part) : List.of(part));
    }

    static void members(Talk talk) {
        String instance = talk.one(null, null, "~i");
        Map<String, Object> topology = topology(talk);
        join(talk, FIRST, instance, topology);
        report(talk, FIRST, instance, EPOCH);
        talk.ask(
                STREAMS_GROUP_DESCRIBE,
                "group_ids",
                List.of("~g", "~nobody"),
                "include_authorized_operations",
                talk.chance(2));
        join(talk.on(1), SECOND, null, talk.chance(3) ? topology(talk) : topology);
        report(talk.on(0), FIRST, instance, talk.one(EPOCH, EPOCH, 7));
        talk.ask(
                OFFSET_COMMIT,
                "member_id",
                FIRST,
                "generation_id_or_member_epoch",
                EPOCH,
                "group_instance_id",
                instance);
        talk.ask(DESCRIBE_GROUPS);
        talk.ask(LIST_GROUPS, "types_filter", talk.one(List.of(), List.of("streams")));
        talk.ask(DELETE_GROUPS);
        report(talk, FIRST, instance, talk.one(-1, -1, -2));
        report(talk, SECOND, null, -1);
        talk.ask(STREAMS_GROUP_DESCRIBE);
        talk.ask(OFFSET_FETCH, "topics", null);
        talk.ask(DELETE_GROUPS);
    }

    static void descriptions(Talk talk) {
        join(talk, FIRST, null, topology(talk));
        talk.ask(STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE, "member_id", FIRST);
        talk.ask(STREAMS_GROUP_DESCRIBE, "include_topology_description", true);
        report(talk, FIRST, null, -1);
        talk.ask(DELETE_GROUPS);
    }
}
