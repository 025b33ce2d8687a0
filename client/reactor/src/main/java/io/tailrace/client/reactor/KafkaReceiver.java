// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.TailraceClient;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Reads records as a member of a group, as fast as the subscriber requests them. Records arrive on an event loop, which
 * must not be blocked; use {@code publishOn} for blocking work. Cancel the stream to stop.
 *
 * <pre>{@code
 * KafkaReceiver.create(options.subscription(List.of("orders")))
 *         .receive()
 *         .concatMap(order -> handle(order).doOnSuccess(done -> order.receiverOffset().acknowledge()))
 *         .subscribe();
 * }</pre>
 */
public interface KafkaReceiver<K, V> {

    /**
     * Creates a receiver. Receivers and senders without a client share one Vert.x instance. Each stream has its own
     * connections, which close when it ends.
     */
    static <K, V> KafkaReceiver<K, V> create(ReceiverOptions<K, V> options) {
        options.properties().options(); // validates the properties now, not at the first subscription
        return new GroupReceiver<>(null, options);
    }

    /** Creates a receiver that uses the application's client. */
    static <K, V> KafkaReceiver<K, V> create(TailraceClient client, ReceiverOptions<K, V> options) {
        return new GroupReceiver<>(client, options);
    }

    /** Returns a stream of records. The application must acknowledge each of them. */
    default Flux<ReceiverRecord<K, V>> receive() {
        return receive(null);
    }

    /**
     * Like {@link #receive()}, with a prefetch.
     *
     * @param prefetch the number of records to queue for the {@linkplain ReceiverOptions#schedulerSupplier scheduler};
     *     null for Reactor's default
     */
    Flux<ReceiverRecord<K, V>> receive(@Nullable Integer prefetch);

    /**
     * Returns a stream of batches. A batch has the records that arrive within a few milliseconds, up to {@code
     * max.poll.records} (default 500). The application must acknowledge each record.
     */
    default Flux<Flux<ReceiverRecord<K, V>>> receiveBatch() {
        return receiveBatch(null);
    }

    /** Like {@link #receiveBatch()}, with the prefetch of {@link #receive(Integer)}. */
    Flux<Flux<ReceiverRecord<K, V>>> receiveBatch(@Nullable Integer prefetch);

    /**
     * Returns inner streams that acknowledge their records when they complete: {@code
     * receiveAutoAck().concatMap(records -> records)}.
     */
    default Flux<Flux<ConsumerRecord<K, V>>> receiveAutoAck() {
        return receiveAutoAck(null);
    }

    /** Like {@link #receiveAutoAck()}, with the prefetch of {@link #receive(Integer)}. */
    Flux<Flux<ConsumerRecord<K, V>>> receiveAutoAck(@Nullable Integer prefetch);

    /**
     * Commits each record before it is delivered. No record is delivered twice, and a record whose processing fails is
     * lost.
     */
    default Flux<ConsumerRecord<K, V>> receiveAtmostOnce() {
        return receiveAtmostOnce(null);
    }

    /** Like {@link #receiveAtmostOnce()}, with the prefetch of {@link #receive(Integer)}. */
    Flux<ConsumerRecord<K, V>> receiveAtmostOnce(@Nullable Integer prefetch);

    /**
     * Begins a transaction for each inner stream, and adds its offsets to the transaction when it completes. The
     * application then commits or aborts:
     *
     * <pre>{@code
     * receiver.receiveExactlyOnce(sender.transactionManager())
     *         .concatMap(orders -> sender.send(orders.map(order -> bill(order)))
     *                 .then(sender.transactionManager().commit()))
     *         .onErrorResume(failure -> sender.transactionManager().abort().then(Mono.error(failure)))
     * }</pre>
     *
     * <p>An inner stream has the records that arrive within a few milliseconds, up to {@code max.poll.records} (default
     * 500). After a failure, subscribe again, for example with {@code retry}; uncommitted records are then delivered
     * again. Cancelling the stream aborts the open transaction.
     *
     * @param transactions the result of {@link KafkaSender#transactionManager}
     */
    default Flux<Flux<ConsumerRecord<K, V>>> receiveExactlyOnce(TransactionManager transactions) {
        return receiveExactlyOnce(transactions, null);
    }

    /** Like {@link #receiveExactlyOnce(TransactionManager)}, with the prefetch of {@link #receive(Integer)}. */
    Flux<Flux<ConsumerRecord<K, V>>> receiveExactlyOnce(TransactionManager transactions, @Nullable Integer prefetch);

    /**
     * Calls the function with a view of the most recently opened stream as Kafka's {@code Consumer}. The view supports
     * the methods that Reactor Kafka allows, except {@code offsetsForTimes}. They block, so the function runs on
     * Reactor's {@code boundedElastic} scheduler.
     *
     * @return fails with an {@link IllegalStateException} if no stream is open
     */
    <T> Mono<T> doOnConsumer(Function<Consumer<K, V>, ? extends T> function);
}
