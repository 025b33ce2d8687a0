// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.produce.Outgoing;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.runtime.CallScope;
import io.tailrace.client.internal.transaction.TransactedOffsets;
import io.tailrace.client.internal.transaction.Transactor.Transaction;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Sends records and acknowledges deliveries in a transaction of {@link Producer#inTransaction}. Thread-safe, and valid
 * until the transaction ends.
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
    private final boolean isBlocking;

    OpenTransaction(Target target, Function<ProducerRecord<K, V>, Outgoing> encoder) {
        this(target, encoder, false);
    }

    private OpenTransaction(Target target, Function<ProducerRecord<K, V>, Outgoing> encoder, boolean isBlocking) {
        this.isBlocking = isBlocking;
        this.target = target;
        this.encoder = encoder;
    }

    /** Returns a view for blocking work, whose sends start at once. */
    OpenTransaction<K, V> blocking() {
        return new OpenTransaction<>(target, encoder, true);
    }

    /** Returns a view whose writes go directly to the open transaction. */
    static <K, V> OpenTransaction<K, V> of(
            Bridge bridge, Transaction txn, Function<ProducerRecord<K, V>, Outgoing> encoder) {
        Target direct = new Target() {
            @Override
            public Uni<RecordMetadata> write(Outgoing record) {
                return Uni.createFrom().deferred(() -> bridge.uni(bridge.caller(), () -> txn.write(record)));
            }

            @Override
            public void addOffsets(java.util.function.Consumer<TransactedOffsets> add) {
                add.accept(txn.offsets());
            }
        };
        return new OpenTransaction<>(direct, encoder);
    }

    /**
     * Sends the record on each subscription, like {@link Producer#send}. Consumers see it when the transaction commits.
     * If the write fails, the transaction is aborted, even if the application recovers from the failure.
     *
     * <p>In {@link BlockingWork.InTransaction}, this method sends the record at once, and the commit waits for it. Await
     * the result only if the work needs the offset.
     */
    public Uni<RecordMetadata> send(ProducerRecord<K, V> record) {
        if (isBlocking) {
            CompletableFuture<RecordMetadata> written =
                    target.write(encoder.apply(record)).subscribeAsCompletionStage();
            return CallScope.watch(Uni.createFrom().completionStage(written::copy));
        }
        return CallScope.expectSubscription(
                "OpenTransaction.send",
                CallScope.watch(Uni.createFrom().deferred(() -> target.write(encoder.apply(record)))));
    }

    /**
     * Acknowledges the record if the transaction commits. After an abort it stays unacknowledged. Acknowledge the
     * records of a partition in order; one transaction may hold any number of them.
     */
    public void acknowledge(Delivery<?, ?> delivery) {
        target.addOffsets(offsets -> offsets.add(
                delivery.member(),
                delivery.ledger(),
                delivery.topicPartition(),
                delivery.record().offset()));
    }

    /**
     * Commits a group's offsets as part of the transaction, for records that another client has read. For a {@link
     * Delivery}, use {@link #acknowledge}.
     *
     * @param offsets the offset of the next record to read in each partition
     * @param group the result of {@code groupMetadata()} of Kafka's consumer, or of {@link Steering#group}
     */
    public void sendOffsets(Map<TopicPartition, Long> offsets, ConsumerGroupMetadata group) {
        Map<TopicPartition, Long> copy = Map.copyOf(offsets);
        target.addOffsets(all -> all.add(group, copy));
    }
}
