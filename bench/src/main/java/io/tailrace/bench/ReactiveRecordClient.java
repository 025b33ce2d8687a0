// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The {@link RecordClient} that uses Tailrace's reactive client. */
final class ReactiveRecordClient implements RecordClient {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int MAX_IN_FLIGHT = 100_000;

    private final Vertx vertx = Vertx.vertx();
    private final TailraceClient client;
    private final Producer<byte[], byte[]> producer;
    private final Consumer<byte[], byte[]> consumer;
    private final List<Cancellable> members = new ArrayList<>();

    ReactiveRecordClient(Target target, int batchBytes) {
        client = TailraceClient.create(
                vertx, ClientOptions.of(target.bootstrap()).withMaxBatchBytes(batchBytes));
        producer = client.producer(new ByteArraySerializer(), new ByteArraySerializer());
        consumer = client.consumer(new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public void write(String topic, int records, byte[] value) throws InterruptedException {
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        AtomicReference<Throwable> refusal = new AtomicReference<>();
        for (int i = 0; i < records; i++) {
            permits.acquire();
            producer.send(new ProducerRecord<>(topic, value))
                    .subscribe()
                    .with(written -> permits.release(), failure -> {
                        refusal.set(failure);
                        permits.release();
                    });
        }
        permits.acquire(MAX_IN_FLIGHT);
        if (refusal.get() != null) {
            throw new IllegalStateException("a record was not written", refusal.get());
        }
    }

    @Override
    public void writeOne(String topic, byte[] value) {
        producer.send(new ProducerRecord<>(topic, value)).await().atMost(TIMEOUT);
    }

    @Override
    public void read(String topic, int records) {
        await(consumer.read(topic, Start.earliest()), records);
    }

    @Override
    public void readAsMember(String topic, int records) {
        await(consumer.join("bench-" + UUID.randomUUID(), topic).invoke(Delivery::acknowledge), records);
    }

    private static void await(Multi<?> stream, int records) {
        stream.select().first(records).onItem().ignoreAsUni().await().atMost(TIMEOUT);
    }

    @Override
    public void join(String topic, int count) {
        String group = "bench-" + UUID.randomUUID();
        for (int i = 0; i < count; i++) {
            members.add(consumer.join(group, topic).subscribe().with(Delivery::acknowledge));
        }
    }

    @Override
    public void close() {
        members.forEach(Cancellable::cancel);
        client.close(Duration.ofSeconds(10)).await().atMost(TIMEOUT);
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }
}
