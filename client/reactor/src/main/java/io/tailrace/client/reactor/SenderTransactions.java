// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.UniEmitter;
import io.tailrace.client.Delivery;
import io.tailrace.client.OpenTransaction;
import io.tailrace.client.Producer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Adapts explicit begin, commit and abort calls to {@link Producer#inTransaction}. The work that it passes there ends
 * when the application commits or aborts.
 */
final class SenderTransactions<K, V> implements TransactionManager {

    /** @param work completed to commit, and failed to abort */
    private record Open<K, V>(
            OpenTransaction<K, V> transaction, UniEmitter<? super Void> work, Sinks.Empty<Void> outcome) {}

    private final Supplier<Producer<K, V>> producer;

    /** Set until the application ends the transaction, even if a timeout has already aborted it. */
    private final AtomicReference<@Nullable Open<K, V>> open = new AtomicReference<>();

    SenderTransactions(Supplier<Producer<K, V>> producer) {
        this.producer = producer;
    }

    @Override
    public <T> Mono<T> begin() {
        return Mono.create(begun -> {
            AtomicBoolean hasBegun = new AtomicBoolean();
            Sinks.Empty<Void> outcome = Sinks.empty();
            var running = producer.get()
                    .<Void>inTransaction(transaction -> Uni.createFrom().emitter(work -> {
                        if (open.compareAndSet(null, new Open<>(transaction, work, outcome))) {
                            hasBegun.set(true);
                            begun.success();
                        } else {
                            work.fail(new IllegalStateException(
                                    "the previous transaction has timed out; abort it first"));
                        }
                    }))
                    .subscribe()
                    .with(committed -> outcome.tryEmitEmpty(), failure -> {
                        if (hasBegun.get()) {
                            outcome.tryEmitError(failure);
                        } else {
                            begun.error(failure);
                        }
                    });
            begun.onCancel(running::cancel);
        });
    }

    @Override
    public <T> Mono<T> commit() {
        return Mono.defer(() -> {
            Open<K, V> mine = open.getAndSet(null);
            if (mine == null) {
                return Mono.error(new IllegalStateException("no transaction is open"));
            }
            mine.work().complete(null);
            return mine.outcome().asMono().then(Mono.empty());
        });
    }

    @Override
    public <T> Mono<T> abort() {
        return Mono.defer(() -> {
            Open<K, V> mine = open.getAndSet(null);
            if (mine == null) {
                return Mono.empty();
            }
            mine.work().fail(new CancellationException("the transaction was aborted"));
            return mine.outcome().asMono().onErrorComplete().then(Mono.empty());
        });
    }

    /** Sends the record in the open transaction, or without a transaction if none is open. */
    Mono<RecordMetadata> send(ProducerRecord<K, V> record) {
        return Mono.defer(() -> {
            Open<K, V> mine = open.get();
            return Monos.of(
                    mine == null
                            ? producer.get().send(record)
                            : mine.transaction().send(record));
        });
    }

    @Override
    public <T> Mono<T> sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, String group) {
        return Mono.defer(() -> Monos.of(OpenStream.member(group)).flatMap(member -> sendOffsets(offsets, member)));
    }

    @Override
    public <T> Mono<T> sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata member) {
        return Mono.fromRunnable(() -> {
            Open<K, V> mine = open.get();
            if (mine == null) {
                throw new IllegalStateException("no transaction is open");
            }
            Map<TopicPartition, Long> positions = new HashMap<>();
            offsets.forEach((partition, next) -> positions.put(partition, next.offset()));
            mine.transaction().sendOffsets(positions, member);
        });
    }

    /** Acknowledges the record as part of the open transaction. */
    void acknowledge(Delivery<?, ?> delivery) {
        Open<K, V> mine = open.get();
        if (mine != null) {
            mine.transaction().acknowledge(delivery);
        }
    }
}
