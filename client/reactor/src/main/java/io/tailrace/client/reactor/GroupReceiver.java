// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.Delivery;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import reactor.adapter.JdkFlowAdapter;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.concurrent.Queues;

/** Implements {@link KafkaReceiver} with the reactive client. */
final class GroupReceiver<K, V> implements KafkaReceiver<K, V> {

    private static final Duration LINGER = Duration.ofMillis(5);

    /** The time that an ended stream has to commit and to leave its group. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /** Null if each stream creates its own client. */
    private final @Nullable TailraceClient client;

    private final ReceiverOptions<K, V> options;

    /** The most recently opened stream; null once it has ended. */
    private volatile @Nullable OpenStream last;

    GroupReceiver(@Nullable TailraceClient client, ReceiverOptions<K, V> options) {
        this.client = client;
        this.options = options;
    }

    @Override
    public Flux<ReceiverRecord<K, V>> receive(@Nullable Integer prefetch) {
        return scheduled(
                deliveries().map(delivery -> new ReceiverRecord<>(delivery, options.acknowledgesAllBefore())),
                prefetch);
    }

    private <T> Flux<T> scheduled(Flux<T> items, @Nullable Integer prefetch) {
        Supplier<Scheduler> scheduler = options.scheduler();
        return scheduler == null
                ? items
                : Flux.defer(
                        () -> items.publishOn(scheduler.get(), prefetch == null ? Queues.SMALL_BUFFER_SIZE : prefetch));
    }

    @Override
    public Flux<Flux<ReceiverRecord<K, V>>> receiveBatch(@Nullable Integer prefetch) {
        return receive(prefetch)
                .bufferTimeout(options.maxBatchSize(), LINGER, true)
                .map(Flux::fromIterable);
    }

    @Override
    public Flux<Flux<ConsumerRecord<K, V>>> receiveAutoAck(@Nullable Integer prefetch) {
        return receive(prefetch).map(record -> Flux.<ConsumerRecord<K, V>>just(record)
                .doOnComplete(() -> record.receiverOffset().acknowledge()));
    }

    @Override
    public Flux<ConsumerRecord<K, V>> receiveAtmostOnce(@Nullable Integer prefetch) {
        return receive(prefetch)
                .concatMap(record -> record.receiverOffset().commit().thenReturn(record), 1);
    }

    @Override
    public Flux<Flux<ConsumerRecord<K, V>>> receiveExactlyOnce(
            TransactionManager transactions, @Nullable Integer prefetch) {
        if (!(transactions instanceof SenderTransactions<?, ?> mine)) {
            throw new IllegalArgumentException(
                    "receiveExactlyOnce takes what KafkaSender.transactionManager() returns, not " + transactions);
        }
        // Aborts a transaction that a previous instance left open, because its offsets would block the group.
        Mono<Void> leftOpen = mine.begin().then(mine.commit());
        return leftOpen.thenMany(scheduled(deliveries(), prefetch))
                .bufferTimeout(options.maxBatchSize(), LINGER, true)
                .concatMap(
                        some -> mine.begin()
                                .thenReturn(Flux.fromIterable(some)
                                        .<ConsumerRecord<K, V>>map(Delivery::record)
                                        .doOnComplete(() -> some.forEach(mine::acknowledge))),
                        1)
                .doOnCancel(() -> mine.abort().subscribe());
    }

    @Override
    public <T> Mono<T> doOnConsumer(Function<Consumer<K, V>, ? extends T> function) {
        return Mono.<T>fromCallable(() -> {
                    OpenStream open = last;
                    if (open == null) {
                        throw new IllegalStateException("no stream is open: subscribe to receive() before");
                    }
                    return function.apply(open.asConsumer());
                })
                .subscribeOn(Schedulers.boundedElastic());
    }

    private Flux<Delivery<K, V>> deliveries() {
        return client != null
                ? deliveries(client)
                : Flux.using(
                        () -> SharedVertx.client(options.properties().options()),
                        this::deliveries,
                        own -> Monos.of(own.close(CLOSE_TIMEOUT)).subscribe());
    }

    private Flux<Delivery<K, V>> deliveries(TailraceClient from) {
        return Flux.using(
                () -> {
                    OpenStream open = OpenStream.begin(from, options.group());
                    last = open;
                    options.consumerListener().consumerAdded(options.clientId(), open.asConsumer());
                    return open;
                },
                open -> JdkFlowAdapter.flowPublisherToFlux(
                        from.consumer(options.keys(), options.values()).join(options.membership(open.steering()))),
                open -> {
                    open.end();
                    if (open.equals(last)) {
                        last = null;
                    }
                    options.consumerListener().consumerRemoved(options.clientId(), open.asConsumer());
                });
    }
}
