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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The {@link RecordClient} that uses Tailrace's reactive client, with its default options. */
final class ReactiveRecordClient implements RecordClient {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    static final int MAX_PENDING_BYTES = 32 << 20;
    /** Covers the client's own overhead, and a short key. */
    static final int RECORD_OVERHEAD_BYTES = 64;

    private final Vertx vertx = Vertx.vertx();
    private final TailraceClient client;
    private final Producer<byte[], byte[]> producer;
    private final Consumer<byte[], byte[]> consumer;
    private final List<Cancellable> members = new ArrayList<>();

    private final AtomicLong finishedBytes = new AtomicLong();
    private long sentBytes;
    private long seenFinishedBytes;

    private final AtomicReference<Throwable> refusal = new AtomicReference<>();

    ReactiveRecordClient(Target target) {
        client = TailraceClient.create(vertx, ClientOptions.of(target.bootstrap()));
        producer = client.producer(new ByteArraySerializer(), new ByteArraySerializer());
        consumer = client.consumer(new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public void send(ProducerRecord<byte[], byte[]> record, Runnable onResult) throws InterruptedException {
        int bytes = record.value().length + RECORD_OVERHEAD_BYTES;
        sentBytes += bytes;
        awaitPendingAtMost(MAX_PENDING_BYTES);
        producer.send(record).subscribe().with(written -> finish(bytes, onResult), failure -> {
            refusal.set(failure);
            finish(bytes, onResult);
        });
    }

    private void finish(int bytes, Runnable onResult) {
        finishedBytes.addAndGet(bytes);
        onResult.run();
    }

    /**
     * Blocks as Kafka's producer does, where this one would fail the send. It polls, because a semaphore could wake the
     * sender for each record, while Kafka's buffer wakes it once for a batch.
     */
    private void awaitPendingAtMost(long bytes) throws InterruptedException {
        while (sentBytes - seenFinishedBytes > bytes) {
            seenFinishedBytes = finishedBytes.get();
            if (sentBytes - seenFinishedBytes > bytes) {
                Thread.sleep(1);
            }
        }
    }

    @Override
    public void sendAll(Iterable<ProducerRecord<byte[], byte[]>> records) {
        producer.sendAll(Multi.createFrom().iterable(records)).await().atMost(TIMEOUT);
    }

    @Override
    public void flush() throws InterruptedException {
        awaitPendingAtMost(0);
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
