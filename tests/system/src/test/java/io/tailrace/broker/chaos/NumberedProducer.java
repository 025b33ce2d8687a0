// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.chaos.Operation.Outcome;
import io.tailrace.broker.chaos.Operation.Send;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** A stock producer that writes the values 0, 1, 2 and so on to its partitions in turn, and records each send. */
public final class NumberedProducer implements AutoCloseable {

    /** A producer that wakes up late keeps its rate, but makes up for no more than this. */
    private static final long MAX_CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(3);

    private final KafkaProducer<String, String> producer;
    private final List<TopicPartition> partitions;
    private final History history;
    private long nextValue;
    private Thread sender;
    private volatile boolean isRunning;

    public NumberedProducer(
            String bootstrap, Map<String, Object> settings, List<TopicPartition> partitions, History history) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrap);
        this.producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        this.partitions = List.copyOf(partitions);
        this.history = history;
    }

    public static List<TopicPartition> partitionsOf(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList();
    }

    /** Sends the records at once, and waits for their results. */
    public void send(int count) {
        IntStream.range(0, count).forEach(each -> sendNext());
        producer.flush();
    }

    /** Sends at a steady rate until {@link #stop}. */
    public void start(int recordsPerSecond) {
        isRunning = true;
        sender = Thread.ofPlatform().name("numbered-producer").start(() -> {
            long dueNanos = System.nanoTime();
            while (isRunning) {
                dueNanos =
                        Math.max(dueNanos + 1_000_000_000 / recordsPerSecond, System.nanoTime() - MAX_CATCH_UP_NANOS);
                sendNext();
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
            producer.flush();
        });
    }

    /** Returns when all sends have ended. The producer can be started again. */
    public void stop() {
        isRunning = false;
        try {
            assertThat(sender == null || sender.join(STOP_TIMEOUT))
                    .as("the producer stops")
                    .isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private void sendNext() {
        long value = nextValue++;
        TopicPartition to = partitions.get((int) (value % partitions.size()));
        long beganMs = history.nowMs();
        Callback onResult = (metadata, error) -> history.add(
                error == null
                        ? new Send(0, value, to, value, beganMs, history.nowMs(), Outcome.OK, metadata.offset(), "")
                        : new Send(
                                0, value, to, value, beganMs, history.nowMs(), Outcome.UNKNOWN, -1, error.toString()));
        try {
            producer.send(new ProducerRecord<>(to.topic(), to.partition(), null, Long.toString(value)), onResult);
        } catch (RuntimeException e) {
            onResult.onCompletion(null, e);
        }
    }

    @Override
    public void close() {
        try {
            stop();
        } finally {
            producer.close(Duration.ZERO);
        }
    }
}
