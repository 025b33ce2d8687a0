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

/** The {@link RecordClient} that uses Tailrace's reactive client, with its default options. */
final class ReactiveRecordClient implements RecordClient {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int MAX_PENDING_BYTES = 32 << 20;
    private static final int RECORD_OVERHEAD_BYTES = 64;

    private final Vertx vertx = Vertx.vertx();
    private final TailraceClient client;
    private final Producer<byte[], byte[]> producer;
    private final Consumer<byte[], byte[]> consumer;
    private final List<Cancellable> members = new ArrayList<>();

    /** The free part of the producer's buffer. Unlike Kafka's producer, this one fails a send instead of blocking. */
    private final Semaphore room = new Semaphore(MAX_PENDING_BYTES);

    private final AtomicReference<Throwable> refusal = new AtomicReference<>();

    ReactiveRecordClient(Target target) {
        client = TailraceClient.create(vertx, ClientOptions.of(target.bootstrap()));
        producer = client.producer(new ByteArraySerializer(), new ByteArraySerializer());
        consumer = client.consumer(new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public void send(String topic, byte[] value) throws InterruptedException {
        int bytes = value.length + RECORD_OVERHEAD_BYTES;
        room.acquire(bytes);
        producer.send(new ProducerRecord<>(topic, value)).subscribe().with(written -> room.release(bytes), failure -> {
            refusal.set(failure);
            room.release(bytes);
        });
    }

    @Override
    public void flush() throws InterruptedException {
        room.acquire(MAX_PENDING_BYTES);
        room.release(MAX_PENDING_BYTES);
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
