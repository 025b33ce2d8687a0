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
 * Reads records as a member of a group, as fast as the subscriber requests them. They arrive on an event loop that must not be
 * blocked; use {@code publishOn} to leave it. Cancel the stream to stop.
 *
 * <pre>{@code
 * KafkaReceiver.create(options.subscription(List.of("orders")))
 *         .receive()
 *         .concatMap(order -> handle(order).doOnSuccess(done -> order.receiverOffset().acknowledge()))
 *         .subscribe();
 * }</pre>
 */
public interface KafkaReceiver<K, V> {

    /** All receivers and senders that are made so share a Vert.x, with a thread for each core. The connections of a stream end with it. */
    static <K, V> KafkaReceiver<K, V> create(ReceiverOptions<K, V> options) {
        options.properties().options(); // says at once what is wrong with them
        return new GroupReceiver<>(null, options);
    }

    /** With the client of a program that has one. */
    static <K, V> KafkaReceiver<K, V> create(TailraceClient client, ReceiverOptions<K, V> options) {
        return new GroupReceiver<>(client, options);
    }

    /** Each record is to be acknowledged. */
    default Flux<ReceiverRecord<K, V>> receive() {
        return receive(null);
    }

    /** @param prefetch records that wait where {@link ReceiverOptions#schedulerSupplier} says; null for Reactor's default */
    Flux<ReceiverRecord<K, V>> receive(@Nullable Integer prefetch);

    /** Inner streams of up to {@code max.poll.records} records (500), those that come within some milliseconds. Each record is to be acknowledged. */
    default Flux<Flux<ReceiverRecord<K, V>>> receiveBatch() {
        return receiveBatch(null);
    }

    /** As {@link #receiveBatch()}, with the prefetch of {@link #receive(Integer)}. */
    Flux<Flux<ReceiverRecord<K, V>>> receiveBatch(@Nullable Integer prefetch);

    /** Each inner stream is acknowledged when it has been read: {@code receiveAutoAck().concatMap(records -> records)}. */
    default Flux<Flux<ConsumerRecord<K, V>>> receiveAutoAck() {
        return receiveAutoAck(null);
    }

    /** As {@link #receiveAutoAck()}, with the prefetch of {@link #receive(Integer)}. */
    Flux<Flux<ConsumerRecord<K, V>>> receiveAutoAck(@Nullable Integer prefetch);

    /** Each record is committed before it comes: none comes twice, and those that are not dealt with are lost. */
    default Flux<ConsumerRecord<K, V>> receiveAtmostOnce() {
        return receiveAtmostOnce(null);
    }

    /** As {@link #receiveAtmostOnce()}, with the prefetch of {@link #receive(Integer)}. */
    Flux<ConsumerRecord<K, V>> receiveAtmostOnce(@Nullable Integer prefetch);

    /**
     * Begins a transaction for each inner stream. When that has been read its records are acknowledged as part of the transaction, which the program commits, or aborts:
     *
     * <pre>{@code
     * receiver.receiveExactlyOnce(sender.transactionManager())
     *         .concatMap(orders -> sender.send(orders.map(order -> bill(order)))
     *                 .then(sender.transactionManager().commit()))
     *         .onErrorResume(failure -> sender.transactionManager().abort().then(Mono.error(failure)))
     * }</pre>
     *
     * <p>An inner stream has up to {@code max.poll.records} records (500), those that come within some milliseconds. After a failure subscribe again, as with {@code retry}: the records come again. To cancel the stream aborts what is open.
     *
     * @param transactions of a {@link KafkaSender}
     */
    default Flux<Flux<ConsumerRecord<K, V>>> receiveExactlyOnce(TransactionManager transactions) {
        return receiveExactlyOnce(transactions, null);
    }

    /** As {@link #receiveExactlyOnce(TransactionManager)}, with the prefetch of {@link #receive(Integer)}. */
    Flux<Flux<ConsumerRecord<K, V>>> receiveExactlyOnce(TransactionManager transactions, @Nullable Integer prefetch);

    /**
     * Lets a program ask and steer the stream that was opened last, with the methods of Kafka's own consumer that Reactor Kafka allows, but {@code offsetsForTimes}. They block, so the function runs on Reactor's {@code
     * boundedElastic} scheduler.
     *
     * @return fails with an {@link IllegalStateException} if no stream is open
     */
    <T> Mono<T> doOnConsumer(Function<Consumer<K, V>, ? extends T> function);
}
