// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.DELETE_RECORDS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_PRODUCERS;
import static org.apache.kafka.common.protocol.ApiKeys.FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.INIT_PRODUCER_ID;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_FOR_LEADER_EPOCH;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;

import java.util.List;
import org.apache.kafka.common.record.internal.CompressionType;

/** About records: written, read, looked for and deleted. */
final class RecordConversations {

    private RecordConversations() {}

    private static SentBatch batch(Talk talk) {
        SentBatch batch = SentBatch.plain(1 + talk.number(4)).with(talk.one(CompressionType.values()));
        return talk.chance(3) ? batch.with(talk.one(SentBatch.Fault.values())) : batch;
    }

    static void records(Talk talk) {
        for (int i = 0; i < 3; i++) {
            talk.ask(PRODUCE, "records", batch(talk), "acks", talk.one(-1, -1, 1, 0, 2));
        }
        talk.ask(
                FETCH,
                "fetch_offset",
                (long) talk.one(0, 1, 3, 99),
                "partitions",
                talk.one(List.of(0), List.of(0, 1, 7)),
                "isolation_level",
                talk.number(2));
        talk.ask(
                LIST_OFFSETS,
                "timestamp",
                talk.one(-1L, -2L, -3L, -4L, -5L, -6L, SentBatch.TIME + 1, SentBatch.TIME + 100),
                "isolation_level",
                talk.number(2));
        talk.ask(OFFSET_FOR_LEADER_EPOCH, "leader_epoch", talk.number(3), "current_leader_epoch", talk.one(-1, 0, 1));
    }

    static void sequences(Talk talk) {
        talk.ask(INIT_PRODUCER_ID);
        int sequence = talk.chance(5) ? 3 : 0;
        for (int i = 0; i < 5; i++) {
            int count = 1 + talk.number(3);
            talk.ask(PRODUCE, "records", SentBatch.ofProducer(talk.chance(5) ? talk.number(9) : sequence, count));
            sequence += talk.chance(6) ? 0 : count;
        }
        talk.ask(DESCRIBE_PRODUCERS);
        talk.ask(
                INIT_PRODUCER_ID,
                "producer_id",
                new Learned("producer_id", 5L),
                "producer_epoch",
                new Learned("producer_epoch", 0));
        talk.ask(PRODUCE, "records", SentBatch.ofProducer(0, 1));
        talk.ask(FETCH);
    }

    static void sessions(Talk talk) {
        talk.ask(PRODUCE);
        talk.askWell(FETCH, 7, "session_epoch", 0, "topics", List.of("~a", "~b"), "partitions", List.of(0, 1));
        talk.ask(PRODUCE, "name", "~b", "topic_id", Learned.topicId("~b"));
        talk.ask(FETCH, "session_id", new Learned("session_id", 0), "session_epoch", 1, "topics", List.of());
        talk.ask(
                FETCH,
                "session_id",
                new Learned("session_id", 0),
                "session_epoch",
                talk.one(2, 2, 1, 5),
                "fetch_offset",
                2L,
                "forgotten_topics_data",
                talk.one(List.of(), List.of("~b")));
        if (talk.chance(3)) {
            talk.ask(DELETE_TOPICS, "topic_names", List.of("~b"), "topics", List.of("~b"));
        }
        talk.ask(
                FETCH,
                "session_id",
                new Learned("session_id", 0),
                "session_epoch",
                talk.one(3, 3, -1),
                "topics",
                List.of());
    }

    static void deletions(Talk talk) {
        talk.ask(PRODUCE, "records", SentBatch.plain(4));
        talk.ask(
                DELETE_RECORDS,
                "offset",
                (long) talk.one(2, 4, -1, 9, 0, -2),
                "partitions",
                talk.one(List.of(0), List.of(0, 9)));
        talk.ask(LIST_OFFSETS, "timestamp", -2L);
        talk.ask(FETCH, "fetch_offset", (long) talk.number(5));
        talk.ask(PRODUCE);
        talk.ask(DELETE_RECORDS, "topics", List.of("~a", "~nobody"), "offset", 3L);
    }
}
