// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Transactor.Turn;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * What can be done in a transaction of {@link Producer#inTransaction}. Safe from any thread, until the transaction ends.
 *
 * <pre>{@code
 * producer.inTransaction(tx -> tx.send(new ProducerRecord<>("bills", bill(order.record())))
 *         .invoke(() -> tx.acknowledge(order)));
 * }</pre>
 */
public final class OpenTransaction<K, V> {

    /** Receives the records and offsets of a transaction, on any thread. */
    interface Target {

        Uni<RecordMetadata> write(Outgoing record);

        void addOffsets(java.util.function.Consumer<TransactedOffsets> add);
    }

    private final Target target;
    private final Function<ProducerRecord<K, V>, Outgoing> encoder;

    OpenTransaction(Target target, Function<ProducerRecord<K, V>, Outgoing> encoder) {
        this.target = target;
        this.encoder = encoder;
    }

    /** Returns a transaction that writes directly to the turn. */
    static <K, V> OpenTransaction<K, V> of(Bridge bridge, Turn turn, Function<ProducerRecord<K, V>, Outgoing> encoder) {
        Target direct = new Target() {
            @Override
            public Uni<RecordMetadata> write(Outgoing record) {
                return bridge.uni(() -> turn.write(record));
            }

            @Override
            public void addOffsets(java.util.function.Consumer<TransactedOffsets> add) {
                add.accept(turn.offsets());
            }
        };
        return new OpenTransaction<>(direct, encoder);
    }

    /**
     * Sends for each subscriber, as {@link Producer#send} does. Readers get the record when the transaction is committed. If it cannot be written the transaction is aborted, whatever becomes of this failure.
     */
    public Uni<RecordMetadata> send(ProducerRecord<K, V> record) {
        return Uni.createFrom().deferred(() -> target.write(encoder.apply(record)));
    }

    /**
     * The record has been dealt with, if the transaction is committed; else it is still to be acknowledged, or comes again. Records of a partition are acknowledged in their order, several of them in one transaction if
     * you like.
     */
    public void acknowledge(Delivery<?, ?> delivery) {
        target.addOffsets(offsets -> offsets.add(
                delivery.member(),
                delivery.ledger(),
                delivery.topicPartition(),
                delivery.record().offset()));
    }

    /**
     * Commits offsets for a group as part of the transaction, for records that another client has read. For a {@link Delivery} there is {@link #acknowledge}.
     *
     * @param offsets of the next record of each partition
     * @param group as {@code consumer.groupMetadata()} of Kafka's own client or {@link Steering#group} returns it
     */
    public void sendOffsets(Map<TopicPartition, Long> offsets, ConsumerGroupMetadata group) {
        Map<TopicPartition, Long> copy = Map.copyOf(offsets);
        target.addOffsets(all -> all.add(group, copy));
    }
}
