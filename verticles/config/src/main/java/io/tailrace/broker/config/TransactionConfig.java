// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.controller.InternalTopic;
import java.util.List;
import org.apache.kafka.common.internals.Topic;

/**
 * The settings for transactions and idempotent producers.
 *
 * @param stateTopic the settings of {@code __transaction_state}; its partition count is fixed at creation
 */
public record TransactionConfig(
        int maxTimeoutMs, long transactionalIdExpirationMs, long producerIdExpirationMs, InternalTopic stateTopic) {

    static final Key<Integer> MAX_TIMEOUT = Key.integer(
            "transaction.max.timeout.ms",
            900_000,
            1,
            "milliseconds",
            "Longest transaction timeout that a producer may ask for.");
    static final Key<Integer> ID_EXPIRATION = Key.integer(
            "transactional.id.expiration.ms",
            604_800_000,
            1,
            "milliseconds",
            "Time after which an unused transactional id expires.");
    static final Key<Integer> PRODUCER_EXPIRATION = Key.integer(
            "producer.id.expiration.ms",
            86_400_000,
            1,
            "milliseconds",
            "Time after which a partition drops the state of an inactive idempotent producer.");
    static final Key<Integer> STATE_PARTITIONS = Key.integer(
            "transaction.state.log.num.partitions",
            50,
            1,
            "partitions",
            "Partitions of __transaction_state. Cannot be changed once that topic exists.");
    static final Key<Integer> STATE_REPLICATION = Key.integer(
            "transaction.state.log.replication.factor",
            3,
            1,
            Short.MAX_VALUE,
            "replicas",
            "Replicas of __transaction_state. In a smaller cluster it has one per node, and gets the rest when nodes join.");
    static final Key<Integer> STATE_MIN_ISR = Key.integer(
            "transaction.state.log.min.isr",
            2,
            1,
            "replicas",
            "min.insync.replicas of __transaction_state, at most its number of replicas. If this is not set and"
                    + " transaction.state.log.replication.factor is 2, the value is 1, so that one node can be down.");
    static final Key<Integer> STATE_SEGMENT = Key.integer(
            "transaction.state.log.segment.bytes", 104_857_600, 14, "bytes", "Segment size of __transaction_state.");

    static final List<Key<?>> KEYS = List.of(
            MAX_TIMEOUT,
            ID_EXPIRATION,
            PRODUCER_EXPIRATION,
            STATE_PARTITIONS,
            STATE_REPLICATION,
            STATE_MIN_ISR,
            STATE_SEGMENT);

    static TransactionConfig from(Settings settings) {
        return new TransactionConfig(
                settings.get(MAX_TIMEOUT),
                settings.get(ID_EXPIRATION),
                settings.get(PRODUCER_EXPIRATION),
                new InternalTopic(
                        Topic.TRANSACTION_STATE_TOPIC_NAME,
                        settings.get(STATE_PARTITIONS),
                        settings.get(STATE_REPLICATION),
                        settings.explicit(STATE_MIN_ISR)
                                .orElseGet(() -> InternalTopic.defaultMinInSync(settings.get(STATE_REPLICATION))),
                        settings.get(STATE_SEGMENT)));
    }
}
