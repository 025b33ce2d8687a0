// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.chaos.Operation.Outcome;
import io.tailrace.broker.chaos.Operation.Send;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Sends five small records a second to each partition, and tells how long a fault has delayed them. */
final class SteadyProducer extends ClientLoop {

    static final int INTERVAL_MS = 200;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(60);

    enum Client {
        STOCK,
        /** Tailrace's Java client, with its default options. */
        REACTIVE
    }

    private final Client client;
    private final String bootstrap;
    private final List<TopicPartition> partitions;
    private final Consumer<Send> recorder;
    private final Deque<Send> sends = new ConcurrentLinkedDeque<>();

    /** @param recorder gets each send when it has ended */
    SteadyProducer(
            Client client,
            String bootstrap,
            List<TopicPartition> partitions,
            History history,
            Consumer<Send> recorder) {
        super("steady-producer", history, 0);
        this.client = client;
        this.bootstrap = bootstrap;
        this.partitions = partitions;
        this.recorder = recorder;
    }

    @Override
    void live(long untilMs) {
        if (client == Client.REACTIVE) {
            liveReactively(untilMs);
            return;
        }
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                configured(ProducerLoop.config(bootstrap)), new ByteArraySerializer(), new ByteArraySerializer());
        try {
            send(untilMs, producer::send);
        } finally {
            producer.close(CLOSE_TIMEOUT);
        }
    }

    private void liveReactively(long untilMs) {
        Vertx vertx = Vertx.vertx();
        try {
            TailraceClient tailrace = TailraceClient.create(vertx, ClientOptions.of(bootstrap));
            Producer<byte[], byte[]> producer = tailrace.producer(new ByteArraySerializer(), new ByteArraySerializer());
            send(untilMs, (record, callback) -> producer.send(record)
                    .subscribe()
                    .with(
                            written -> callback.onCompletion(written, null),
                            failure -> callback.onCompletion(null, new Exception(failure))));
            tailrace.close(CLOSE_TIMEOUT).await().indefinitely();
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().join();
        }
    }

    private void send(long untilMs, BiConsumer<ProducerRecord<byte[], byte[]>, Callback> sender) {
        int id = ProducerLoop.PRODUCERS.incrementAndGet();
        while (lives(untilMs)) {
            for (TopicPartition to : partitions) {
                // Values rise, so they also serve as the sequence.
                long value = ProducerLoop.VALUES.incrementAndGet();
                byte[] bytes = ByteBuffer.allocate(100).putLong(value).array();
                long beganMs = history.nowMs();
                sender.accept(new ProducerRecord<>(to.topic(), to.partition(), null, bytes), (written, error) -> {
                    boolean ok = error == null;
                    Send send = new Send(
                            id,
                            value,
                            to,
                            value,
                            beganMs,
                            history.nowMs(),
                            ok ? Outcome.OK : Outcome.UNKNOWN,
                            ok ? written.offset() : -1,
                            ok ? "" : error.toString());
                    recorder.accept(send);
                    sends.addFirst(send);
                });
            }
            rest(INTERVAL_MS);
        }
    }

    /** Returns the sends that began after this time and have ended, the earliest first. */
    List<Send> since(long sinceMs) {
        return sends.stream()
                .filter(it -> it.beganMs() > sinceMs)
                .sorted(Comparator.comparingLong(Send::endedMs))
                .toList();
    }

    /** Returns the first acknowledged record of each partition that was sent after this time. */
    Map<TopicPartition, Send> firstAcknowledged(long sinceMs) {
        Map<TopicPartition, Send> first = new HashMap<>();
        since(sinceMs).stream()
                .filter(it -> it.outcome() == Outcome.OK)
                .forEach(it -> first.putIfAbsent(it.partition(), it));
        return first;
    }

    /** Returns when each partition had acknowledged a record that was sent after this time, or {@code Long.MAX_VALUE}. */
    long continuedMs(long sinceMs) {
        Map<TopicPartition, Send> first = firstAcknowledged(sinceMs);
        return first.size() < partitions.size()
                ? Long.MAX_VALUE
                : first.values().stream().mapToLong(Send::endedMs).max().orElseThrow();
    }
}
