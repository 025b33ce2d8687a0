// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Implements {@link KafkaSender} with the reactive client. */
final class RecordSender<K, V> implements KafkaSender<K, V> {

    private final SenderClient<K, V> client;
    private final SenderOptions<K, V> options;
    private final SenderTransactions<K, V> transactions;

    RecordSender(SenderClient<K, V> client, SenderOptions<K, V> options) {
        this.client = client;
        this.options = options;
        this.transactions = new SenderTransactions<>(client::producer);
        options.producerListener().producerAdded(options.clientId(), asProducer());
    }

    @Override
    public <T> Flux<SenderResult<T>> send(Publisher<? extends SenderRecord<K, V, T>> records) {
        Scheduler scheduler = options.scheduler();
        return client.track(
                scheduler == null ? written(records) : written(records).publishOn(scheduler));
    }

    private <T> Flux<SenderResult<T>> written(Publisher<? extends SenderRecord<K, V, T>> records) {
        return Flux.from(records).flatMap(this::send, options.maxInFlight());
    }

    private <T> Mono<SenderResult<T>> send(SenderRecord<K, V, T> record) {
        Mono<SenderResult<T>> sent = transactions
                .send(record)
                .map(written -> new SenderResult<>(written, null, record.correlationMetadata()));
        return options.stopOnError()
                ? sent
                : sent.onErrorResume(
                        Exception.class,
                        refused -> Mono.just(new SenderResult<>(null, refused, record.correlationMetadata())));
    }

    @Override
    public <T> Flux<Flux<SenderResult<T>>> sendTransactionally(
            Publisher<? extends Publisher<? extends SenderRecord<K, V, T>>> batches) {
        return client.track(Flux.from(batches)
                .concatMap(
                        batch -> Mono.usingWhen(
                                        transactions.begin().thenReturn(transactions),
                                        open -> written(batch).collectList(),
                                        TransactionManager::commit,
                                        (open, failure) -> open.abort(),
                                        TransactionManager::abort)
                                .map(Flux::fromIterable),
                        1));
    }

    @Override
    public KafkaOutbound<K, V> createOutbound() {
        return new KafkaOutbound<>(this, Mono.empty());
    }

    @Override
    public TransactionManager transactionManager() {
        return transactions;
    }

    @Override
    public <T> Mono<T> doOnProducer(Function<Producer<K, V>, ? extends T> function) {
        return Mono.<T>fromCallable(() -> function.apply(asProducer())).subscribeOn(Schedulers.boundedElastic());
    }

    @SuppressWarnings("unchecked") // no supported method uses the key or value type
    private Producer<K, V> asProducer() {
        return KafkaView.of(Producer.class, this::invoke);
    }

    @SuppressWarnings("unchecked") // the arguments have the types that the interface declares
    private @Nullable Object invoke(String method, List<?> arguments) {
        return switch (method) {
            case "partitionsFor" -> KafkaView.partitions(client.client(), (String) arguments.get(0));
            case "metrics" -> Map.of(); // the client reports its metrics through Vert.x
            case "sendOffsetsToTransaction" ->
                transactions
                        .sendOffsets((Map<TopicPartition, OffsetAndMetadata>) arguments.get(0), (ConsumerGroupMetadata)
                                arguments.get(1))
                        .block();
            default -> throw KafkaView.unsupported(method);
        };
    }

    @Override
    public Mono<Void> close() {
        Mono<Void> closed = client.close();
        options.producerListener().producerRemoved(options.clientId(), asProducer());
        return closed;
    }
}
