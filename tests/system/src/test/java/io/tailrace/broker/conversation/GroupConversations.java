// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.CONSUMER_GROUP_DESCRIBE;
import static org.apache.kafka.common.protocol.ApiKeys.CONSUMER_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.FIND_COORDINATOR;
import static org.apache.kafka.common.protocol.ApiKeys.HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.JOIN_GROUP;
import static org.apache.kafka.common.protocol.ApiKeys.LEAVE_GROUP;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_COMMIT;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_DELETE;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.SYNC_GROUP;

import java.util.List;

/** About groups of both protocols and their offsets. */
final class GroupConversations {

    private static final String FIRST = "AAAAAAAAAAAAAAAAAAAAAQ";
    private static final String SECOND = "AAAAAAAAAAAAAAAAAAAAAg";

    private GroupConversations() {}

    static void offsets(Talk talk) {
        String group = talk.one("~g", "~g", "");
        talk.ask(
                OFFSET_COMMIT,
                "group_id",
                group,
                "topics",
                List.of("~a", "~nobody"),
                "partitions",
                talk.one(List.of(0), List.of(1, 0, 9)));
        talk.ask(
                OFFSET_FETCH,
                "group_id",
                group,
                "topics",
                talk.one(null, List.of("~a"), List.of("~nobody", "~a", "~b")),
                "partition_indexes",
                talk.one(List.of(0), List.of(9, 1, 0)),
                "require_stable",
                talk.chance(2));
        talk.ask(OFFSET_FETCH, "groups", List.of("~g", "~nobody"), "topics", talk.one(null, List.of("~a")));
        talk.ask(
                LIST_GROUPS,
                "states_filter",
                talk.one(List.of(), List.of("Empty"), List.of("empty", "Odd")),
                "types_filter",
                talk.one(List.of(), List.of("classic"), List.of("Consumer")));
        talk.ask(OFFSET_DELETE, "topics", List.of("~a", "~nobody"), "partitions", List.of(0, 9));
        talk.ask(DESCRIBE_GROUPS, "groups", List.of("~g", "~nobody"), "include_authorized_operations", talk.chance(2));
        talk.ask(DELETE_GROUPS, "groups_names", List.of(group, "~nobody"));
        talk.ask(OFFSET_FETCH, "topics", null);
    }

    private static void join(Talk talk, int connection, String instance) {
        Learned member = new Learned(connection + ".member_id", "");
        talk.on(connection)
                .askWell(JOIN_GROUP, instance == null ? 1 : 5, "member_id", "", "group_instance_id", instance);
        talk.askWell(JOIN_GROUP, instance == null ? 1 : 5, "member_id", member, "group_instance_id", instance);
    }

    static void classic(Talk talk) {
        String instance = talk.one(null, null, "~i");
        talk.ask(FIND_COORDINATOR, "key_type", talk.one(0, 0, 1, 2, 3));
        join(talk, 0, instance);
        talk.ask(SYNC_GROUP, "assignments", talk.one(List.of(), List.of(new Learned("member_id", ""))));
        talk.ask(HEARTBEAT, "group_instance_id", instance);
        talk.ask(OFFSET_COMMIT, "group_instance_id", instance);
        talk.ask(DESCRIBE_GROUPS, "include_authorized_operations", true);
        if (talk.chance(3)) {
            talk.ask(
                    JOIN_GROUP,
                    "protocols.name",
                    talk.one("range", "sticky"),
                    "protocol_type",
                    talk.one("consumer", "connect"));
        }
        talk.ask(LIST_GROUPS);
        talk.ask(DELETE_GROUPS);
        talk.ask(LEAVE_GROUP, "group_instance_id", instance);
        talk.ask(HEARTBEAT);
        talk.ask(OFFSET_FETCH, "topics", null);
        talk.ask(DELETE_GROUPS);
    }

    /** A second member comes while the first is there. */
    static void pair(Talk talk) {
        join(talk, 0, null);
        talk.askWell(SYNC_GROUP, 0, "assignments", List.of(new Learned("0.member_id", "")));
        talk.on(1).askWell(JOIN_GROUP, 4, "member_id", "");
        talk.askWell(JOIN_GROUP, 4, "member_id", new Learned("1.member_id", ""));
        talk.readLater();
        talk.on(2).ask(DESCRIBE_GROUPS);
        talk.on(0)
                .ask(
                        HEARTBEAT,
                        "member_id",
                        new Learned("0.member_id", ""),
                        "generation_id",
                        new Learned("0.generation_id", -1));
        talk.ask(
                OFFSET_COMMIT,
                "member_id",
                new Learned("0.member_id", ""),
                "generation_id_or_member_epoch",
                new Learned("0.generation_id", -1));
        talk.askWell(JOIN_GROUP, 4, "member_id", new Learned("0.member_id", ""));
        talk.on(1)
                .ask(
                        HEARTBEAT,
                        "member_id",
                        new Learned("1.member_id", ""),
                        "generation_id",
                        new Learned("1.generation_id", -1));
        talk.on(0)
                .askWell(
                        SYNC_GROUP,
                        0,
                        "member_id",
                        new Learned("0.member_id", ""),
                        "generation_id",
                        new Learned("0.generation_id", -1),
                        "assignments",
                        List.of(new Learned("0.member_id", ""), new Learned("1.member_id", "")));
        talk.on(1)
                .askWell(
                        SYNC_GROUP,
                        0,
                        "member_id",
                        new Learned("1.member_id", ""),
                        "generation_id",
                        new Learned("1.generation_id", -1),
                        "assignments",
                        List.of());
        talk.on(2).ask(DESCRIBE_GROUPS);
        talk.on(0)
                .ask(
                        LEAVE_GROUP,
                        "members",
                        List.of(new Learned("0.member_id", ""), "~nobody"),
                        "member_id",
                        new Learned("0.member_id", ""));
        talk.on(1)
                .ask(
                        HEARTBEAT,
                        "member_id",
                        new Learned("1.member_id", ""),
                        "generation_id",
                        new Learned("1.generation_id", -1));
        talk.ask(LEAVE_GROUP, "member_id", new Learned("1.member_id", ""));
    }

    private static void report(Talk talk, String member, Object epoch, Object... more) {
        Object[] pairs = new Object[more.length + 4];
        pairs[0] = "member_id";
        pairs[1] = member;
        pairs[2] = "member_epoch";
        pairs[3] = epoch;
        System.arraycopy(more, 0, pairs, 4, more.length);
        talk.ask(CONSUMER_GROUP_HEARTBEAT, pairs);
    }

    static void consumer(Talk talk) {
        List<String> topics = talk.one(List.of("~a"), List.of("~a", "~b"), List.of("~nobody"));
        String instance = talk.one(null, null, "~i");
        report(
                talk,
                FIRST,
                0,
                "subscribed_topic_names",
                topics,
                "topic_partitions",
                List.of(),
                "instance_id",
                instance,
                "server_assignor",
                talk.one(null, null, "uniform", "range", "own"));
        report(
                talk,
                FIRST,
                new Learned("0.member_epoch", 0),
                "rebalance_timeout_ms",
                -1,
                "topic_partitions",
                null,
                "instance_id",
                instance);
        talk.ask(
                CONSUMER_GROUP_DESCRIBE,
                "group_ids",
                List.of("~g", "~nobody"),
                "include_authorized_operations",
                talk.chance(2));
        talk.ask(
                OFFSET_COMMIT,
                "member_id",
                FIRST,
                "generation_id_or_member_epoch",
                new Learned("0.member_epoch", -1),
                "group_instance_id",
                instance);
        talk.on(1);
        report(
                talk,
                SECOND,
                0,
                "subscribed_topic_names",
                null,
                "subscribed_topic_regex",
                talk.one("~.*", "(", ""),
                "topic_partitions",
                List.of());
        talk.on(0);
        report(
                talk,
                FIRST,
                new Learned("0.member_epoch", 0),
                "rebalance_timeout_ms",
                -1,
                "topic_partitions",
                talk.one(null, List.of()),
                "instance_id",
                instance);
        talk.ask(DESCRIBE_GROUPS);
        talk.ask(LIST_GROUPS, "types_filter", talk.one(List.of(), List.of("consumer")));
        talk.ask(OFFSET_FETCH, "member_id", FIRST, "member_epoch", new Learned("0.member_epoch", 0), "topics", null);
        report(
                talk,
                FIRST,
                talk.one(-1, -1, -2),
                "rebalance_timeout_ms",
                -1,
                "topic_partitions",
                null,
                "instance_id",
                instance);
        report(talk, SECOND, -1, "rebalance_timeout_ms", -1, "topic_partitions", null);
        talk.ask(CONSUMER_GROUP_DESCRIBE);
        talk.ask(DELETE_GROUPS);
    }
}
