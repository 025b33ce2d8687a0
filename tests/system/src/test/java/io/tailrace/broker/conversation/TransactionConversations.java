// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.apache.kafka.common.protocol.ApiKeys.ADD_OFFSETS_TO_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.ADD_PARTITIONS_TO_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_PRODUCERS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_TRANSACTIONS;
import static org.apache.kafka.common.protocol.ApiKeys.END_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.INIT_PRODUCER_ID;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_TRANSACTIONS;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;
import static org.apache.kafka.common.protocol.ApiKeys.TXN_OFFSET_COMMIT;

import java.util.List;

/** About transactions. */
final class TransactionConversations {

    private TransactionConversations() {}

    static void commits(Talk talk) {
        talk.ask(INIT_PRODUCER_ID, "transactional_id", "~x");
        int sequence = 0;
        for (int i = 0; i < 2; i++) {
            if (!talk.chance(4)) {
                talk.ask(
                        ADD_PARTITIONS_TO_TXN,
                        "transactional_id",
                        "~x",
                        "partitions",
                        talk.one(List.of(0), List.of(0, 1), List.of(0, 9)));
            }
            talk.ask(PRODUCE, "transactional_id", "~x", "records", SentBatch.ofTransaction(sequence, 2));
            talk.ask(FETCH, "isolation_level", 1);
            talk.ask(DESCRIBE_TRANSACTIONS, "transactional_ids", List.of("~x", "~nobody"));
            talk.ask(
                    LIST_TRANSACTIONS,
                    "state_filters",
                    talk.one(List.of(), List.of("Ongoing"), List.of("Odd", "Empty")),
                    "duration_filter",
                    talk.one(-1L, -1L, 3_600_000L));
            talk.ask(END_TXN, "transactional_id", "~x", "committed", talk.chance(2));
            talk.ask(FETCH, "isolation_level", talk.number(2));
            sequence += 2;
        }
        talk.ask(DESCRIBE_PRODUCERS);
        talk.ask(LIST_OFFSETS, "isolation_level", talk.number(2));
        talk.ask(END_TXN, "transactional_id", "~x", "committed", talk.chance(2));
    }

    static void offsets(Talk talk) {
        talk.ask(INIT_PRODUCER_ID, "transactional_id", "~x");
        if (!talk.chance(4)) {
            talk.ask(ADD_OFFSETS_TO_TXN, "transactional_id", "~x");
        }
        talk.ask(TXN_OFFSET_COMMIT, "transactional_id", "~x", "topics", List.of("~a", "~nobody"));
        talk.ask(OFFSET_FETCH, "topics", talk.one(null, List.of("~a")), "require_stable", talk.chance(2));
        talk.ask(DESCRIBE_TRANSACTIONS, "transactional_ids", List.of("~x"));
        talk.ask(END_TXN, "transactional_id", "~x", "committed", !talk.chance(3));
        talk.ask(OFFSET_FETCH, "topics", talk.one(null, List.of("~a")), "require_stable", talk.chance(2));
    }

    /** The same id once more, while the first producer has work open. */
    static void fencing(Talk talk) {
        talk.ask(
                INIT_PRODUCER_ID,
                "transactional_id",
                "~x",
                "transaction_timeout_ms",
                talk.one(60_000, 60_000, 0, 1_000_000_000));
        talk.ask(ADD_PARTITIONS_TO_TXN, "transactional_id", "~x");
        talk.ask(PRODUCE, "transactional_id", "~x", "records", SentBatch.ofTransaction(0, 1));
        talk.on(1).ask(INIT_PRODUCER_ID, "transactional_id", "~x");
        Learned old = new Learned("0.producer_epoch", 0);
        talk.on(0).ask(PRODUCE, "transactional_id", "~x", "records", SentBatch.ofTransaction(1, 1));
        talk.ask(ADD_PARTITIONS_TO_TXN, "transactional_id", "~x", "producer_epoch", old);
        talk.ask(END_TXN, "transactional_id", "~x", "producer_epoch", old, "committed", true);
        talk.ask(TXN_OFFSET_COMMIT, "transactional_id", "~x", "producer_epoch", old);
        talk.ask(DESCRIBE_TRANSACTIONS, "transactional_ids", List.of("~x"));
        talk.ask(FETCH, "isolation_level", talk.number(2));
    }
}
