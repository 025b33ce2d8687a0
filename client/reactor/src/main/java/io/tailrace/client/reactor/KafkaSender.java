// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Writes records, each once and in order. Results arrive on an event loop, which must not be blocked. */
public interface KafkaSender<K, V> {

    /** Creates a sender with its own client. Senders and receivers without a client share one Vert.x instance. */
    static <K, V> KafkaSender<K, V> create(SenderOptions<K, V> options) {
        ClientOptions settings = options.properties().options();
        Supplier<TailraceClient> factory = () -> SharedVertx.client(settings);
        return new RecordSender<>(new SenderClient<>(factory.get(), factory, options), options);
    }

    /** Creates a sender that uses the application's client. */
    static <K, V> KafkaSender<K, V> create(TailraceClient client, SenderOptions<K, V> options) {
        return new RecordSender<>(new SenderClient<>(client, null, options), options);
    }

    /**
     * Sends the records with back-pressure, and emits a result for each. Results of different partitions may arrive in
     * any order.
     */
    <T> Flux<SenderResult<T>> send(Publisher<? extends SenderRecord<K, V, T>> records);

    /**
     * Sends each inner stream in its own transaction, one after the other. Its results are emitted after the commit.
     *
     * @return fails with the first transaction that cannot be committed, which is aborted
     */
    <T> Flux<Flux<SenderResult<T>>> sendTransactionally(
            Publisher<? extends Publisher<? extends SenderRecord<K, V, T>>> batches);

    /** Returns an empty chain, for sends whose individual results are not needed. */
    KafkaOutbound<K, V> createOutbound();

    /** Returns the manager for explicit transactions, which may span several sends and consumed offsets. */
    TransactionManager transactionManager();

    /**
     * Calls the function with a view of this sender as Kafka's {@code Producer}. The view supports {@code
     * partitionsFor}, {@code metrics} and {@code sendOffsetsToTransaction}. They block, so the function runs on
     * Reactor's {@code boundedElastic} scheduler.
     */
    <T> Mono<T> doOnProducer(Function<Producer<K, V>, ? extends T> function);

    /**
     * Waits for the records in flight, and closes the client, also one that the program has passed to {@code create}.
     *
     * <p>Both {@code sender.close();} and {@code sender.send(records).then(sender.close())} work. Closing starts at once, unless {@link #send}
     * has returned a stream that has no subscriber yet. Then it starts with a subscription to the result, or when no stream is running
     * after 30 seconds. If the JVM exits meanwhile, it waits for the records, at most for the close timeout.
     *
     * @return completes when the connections are closed
     */
    Mono<Void> close();
}
