// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.ALTER_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_SHARE_GROUP_STATE;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.FIND_COORDINATOR;
import static org.apache.kafka.common.protocol.ApiKeys.INCREMENTAL_ALTER_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.INITIALIZE_SHARE_GROUP_STATE;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;
import static org.apache.kafka.common.protocol.ApiKeys.READ_SHARE_GROUP_STATE;
import static org.apache.kafka.common.protocol.ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_ACKNOWLEDGE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_GROUP_DESCRIBE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.WRITE_SHARE_GROUP_STATE;

import java.util.List;
import java.util.Map;

/** About share groups: their members, their offsets, and the states of records. */
final class ShareConversations {

    private static final String FIRST = "AAAAAAAAAAAAAAAAAAAAAQ";
    private static final String SECOND = "AAAAAAAAAAAAAAAAAAAAAg";
    private static final Learned EPOCH = new Learned("0.member_epoch", 0);

    private ShareConversations() {}

    static void members(Talk talk) {
        List<String> topics = talk.one(List.of("~a"), List.of("~a", "~b"), List.of("~nobody"));
        talk.ask(SHARE_GROUP_HEARTBEAT, "member_id", FIRST, "member_epoch", 0, "subscribed_topic_names", topics);
        talk.ask(SHARE_GROUP_HEARTBEAT, "member_id", FIRST, "member_epoch", EPOCH);
        talk.ask(
                SHARE_GROUP_DESCRIBE,
                "group_ids",
                List.of("~g", "~nobody"),
                "include_authorized_operations",
                talk.chance(2));
        talk.on(1)
                .ask(
                        SHARE_GROUP_HEARTBEAT,
                        "member_id",
                        SECOND,
                        "member_epoch",
                        0,
                        "subscribed_topic_names",
                        List.of("~b"));
        talk.on(0).ask(SHARE_GROUP_HEARTBEAT, "member_id", FIRST, "member_epoch", talk.one(EPOCH, EPOCH, 7, -2));
        talk.ask(DESCRIBE_GROUPS);
        talk.ask(LIST_GROUPS, "types_filter", talk.one(List.of(), List.of("share")));
        talk.ask(DELETE_GROUPS);
        talk.ask(SHARE_GROUP_HEARTBEAT, "member_id", FIRST, "member_epoch", -1);
        talk.ask(SHARE_GROUP_HEARTBEAT, "member_id", SECOND, "member_epoch", -1);
        talk.ask(SHARE_GROUP_DESCRIBE);
        talk.ask(DELETE_GROUPS);
    }

    static void offsets(Talk talk) {
        if (!talk.chance(4)) {
            talk.ask(
                    SHARE_GROUP_HEARTBEAT,
                    "member_id",
                    FIRST,
                    "member_epoch",
                    0,
                    "subscribed_topic_names",
                    List.of("~a"));
            talk.ask(SHARE_GROUP_HEARTBEAT, "member_id", FIRST, "member_epoch", -1);
        }
        talk.ask(
                ALTER_SHARE_GROUP_OFFSETS,
                "topics",
                talk.one(List.of("~a"), List.of("~nobody", "~a")),
                "partitions",
                talk.one(List.of(0), List.of(0, 1, 9)),
                "start_offset",
                talk.one(0L, 3L, -1L));
        talk.ask(
                DESCRIBE_SHARE_GROUP_OFFSETS,
                "groups",
                talk.one(List.of("~g"), List.of("~g", "~nobody")),
                "topics",
                talk.one(null, List.of("~a"), List.of("~a", "~nobody")),
                "partitions",
                talk.one(List.of(0), List.of(1, 0, 9)));
        talk.ask(DELETE_SHARE_GROUP_OFFSETS, "topics", talk.one(List.of("~a"), List.of("~b", "~nobody", "~a")));
        talk.ask(DESCRIBE_SHARE_GROUP_OFFSETS, "topics", null);
        talk.ask(DELETE_GROUPS);
    }

    /** A member gets records, and acknowledges them. */
    static void records(Talk talk) {
        talk.askWell(
                INCREMENTAL_ALTER_CONFIGS,
                1,
                "resource_type",
                32,
                "resource_name",
                "~g",
                "configs",
                List.of(TopicConversations.change("share.auto.offset.reset", "earliest", 0)));
        talk.askWell(
                SHARE_GROUP_HEARTBEAT,
                1,
                "member_id",
                FIRST,
                "member_epoch",
                0,
                "subscribed_topic_names",
                List.of("~a"));
        talk.askWell(PRODUCE, 3, "records", SentBatch.plain(4));
        Object[] member = {"member_id", FIRST, "max_wait_ms", 1_000, "min_bytes", 1};
        talk.ask(SHARE_FETCH, with(member, "share_session_epoch", 0, "acknowledgement_batches", List.of()));
        Object said = acknowledgements(talk);
        if (talk.chance(2)) {
            talk.ask(SHARE_FETCH, with(member, "share_session_epoch", 1, "acknowledgement_batches", said));
        } else {
            talk.ask(SHARE_ACKNOWLEDGE, with(member, "share_session_epoch", 1, "acknowledgement_batches", said));
        }
        talk.ask(
                SHARE_ACKNOWLEDGE,
                with(member, "share_session_epoch", 2, "acknowledgement_batches", acknowledgements(talk)));
        talk.ask(DESCRIBE_SHARE_GROUP_OFFSETS, "topics", null);
        talk.ask(SHARE_FETCH, with(member, "share_session_epoch", -1, "topics", List.of()));
        talk.ask(SHARE_GROUP_HEARTBEAT, "member_id", FIRST, "member_epoch", -1);
    }

    private static List<Object> acknowledgements(Talk talk) {
        return List.of(Map.of(
                "first_offset",
                talk.one(0L, 0L, 1L, 3L),
                "last_offset",
                talk.one(1L, 1L, 3L, 0L, 9L),
                "acknowledge_types",
                talk.one(List.of(1), List.of(1), List.of(2), List.of(3), List.of(1, 3), List.of(9), List.of())));
    }

    /** Sessions, and acknowledgements of records that no member holds. */
    static void sessions(Talk talk) {
        talk.ask(PRODUCE);
        Object[] member = {"member_id", FIRST, "acknowledgement_batches", List.of()};
        talk.ask(SHARE_FETCH, with(member, "share_session_epoch", talk.one(0, 0, 0, 1, -1)));
        talk.ask(SHARE_FETCH, with(member, "share_session_epoch", talk.one(1, 1, 2, 0), "topics", List.of()));
        talk.ask(
                SHARE_ACKNOWLEDGE,
                "member_id",
                FIRST,
                "share_session_epoch",
                talk.one(2, 2, 1, 0),
                "acknowledgement_batches",
                acknowledgements(talk));
        talk.ask(SHARE_FETCH, with(member, "share_session_epoch", -1, "topics", List.of()));
        talk.ask(SHARE_ACKNOWLEDGE, with(member, "share_session_epoch", talk.one(-1, 3), "topics", List.of()));
    }

    private static Object[] with(Object[] pairs, Object... more) {
        Object[] all = new Object[pairs.length + more.length];
        System.arraycopy(pairs, 0, all, 0, pairs.length);
        System.arraycopy(more, 0, all, pairs.length, more.length);
        return all;
    }

    /** The requests between nodes about share-partitions. */
    static void states(Talk talk) {
        String key = talk.one("~g:" + FIRST + ":0", "~g:" + FIRST, "~g");
        talk.ask(FIND_COORDINATOR, "key_type", 2, "key", key, "coordinator_keys", List.of(key));
        Object[] topic = {"topics", List.of("~a"), "partitions", talk.one(List.of(0), List.of(0, 1))};
        if (!talk.chance(4)) {
            talk.ask(
                    INITIALIZE_SHARE_GROUP_STATE,
                    with(topic, "state_epoch", talk.one(1, 0), "start_offset", talk.one(0L, -1L, 5L)));
        }
        talk.ask(READ_SHARE_GROUP_STATE, with(topic, "leader_epoch", talk.one(0, 2)));
        talk.ask(
                WRITE_SHARE_GROUP_STATE,
                with(
                        topic,
                        "state_epoch",
                        talk.one(1, 1, 0, 2),
                        "leader_epoch",
                        talk.one(0, 2, 1),
                        "start_offset",
                        talk.one(0L, 5L, -1L),
                        "state_batches",
                        talk.one(List.of(), List.of(batch(5, 7, 0, 1), batch(8, 9, 2, 1)))));
        talk.ask(READ_SHARE_GROUP_STATE_SUMMARY, with(topic, "leader_epoch", talk.one(0, 2)));
        talk.ask(READ_SHARE_GROUP_STATE, with(topic, "leader_epoch", 2));
        talk.ask(DELETE_SHARE_GROUP_STATE, topic);
        talk.ask(READ_SHARE_GROUP_STATE_SUMMARY, with(topic, "leader_epoch", 0));
    }

    private static Map<String, Object> batch(long first, long last, int state, int deliveries) {
        return Map.of(
                "first_offset", first, "last_offset", last, "delivery_state", state, "delivery_count", deliveries);
    }
}
