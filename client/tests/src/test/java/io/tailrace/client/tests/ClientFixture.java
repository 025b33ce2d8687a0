// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Processing;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Eventually;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A client for each test, with names that no other test uses. Waiting fails at once if a stream has failed. */
abstract class ClientFixture {

    static final Duration TIMEOUT = Duration.ofSeconds(120);

    private static final AtomicInteger NAMES = new AtomicInteger();

    final String orders = "orders-" + NAMES.incrementAndGet();
    final String dead = orders + "-dead";
    final String group = orders + "-group";
    final AtomicReference<Throwable> failure = new AtomicReference<>();

    Vertx vertx;
    TailraceClient client;
    Producer<String, String> producer;
    Consumer<String, String> consumer;

    abstract String address();

    @BeforeEach
    void connect() {
        vertx = Vertx.vertx();
        client = TailraceClient.create(vertx, ClientOptions.of(address()));
        producer = client.producer(strings(), strings());
        consumer = client.consumer(strings(), strings());
    }

    @AfterEach
    void disconnect() {
        vertx.close().await();
    }

    static <T> T await(Uni<T> result) {
        return result.await().atMost(TIMEOUT);
    }

    static Uni<Void> done() {
        return Uni.createFrom().voidItem();
    }

    void await(Callable<Boolean> condition) {
        Eventually.await()
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> failure.get() != null || condition.call());
        if (failure.get() != null) {
            throw new AssertionError("a stream has failed", failure.get());
        }
    }

    Cancellable run(Processing<?, ?> processing) {
        return processing.run().subscribe().with(ended -> {}, failure::set);
    }

    void createTopic(Map<String, String> settings) {
        await(client.admin().createTopic(orders, 1, -1, settings));
    }

    RecordMetadata send(String key, String value) {
        return await(producer.send(new ProducerRecord<>(orders, key, value)));
    }

    List<ConsumerRecord<String, String>> read(String topic, int count) {
        return await(consumer.read(topic, Start.earliest())
                .select()
                .first(count)
                .collect()
                .asList());
    }

    void awaitCommitted(long records) {
        await(() -> await(client.admin().committed(group)).values().stream()
                        .mapToLong(offset -> offset)
                        .sum()
                >= records);
    }
}
