// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * The {@link RecordClient} that uses Apache Kafka's Java clients, with their default sizes or tuned to those of the
 * reactive client. Each group member needs its own thread.
 */
final class KafkaRecordClient implements RecordClient {

    private static final Duration POLL = Duration.ofSeconds(1);

    /** Kafka's default buffer size. It is explicit because {@link Clients} otherwise sets 64 MiB. */
    private static final Map<String, Object> DEFAULT_PRODUCER = Map.of("buffer.memory", 32L << 20);

    private static final Map<String, Object> TUNED_PRODUCER = Map.of(
            "batch.size", 512 << 10, "max.request.size", 4 << 20, "buffer.memory", 32L << 20, "send.buffer.bytes", -1);

    private static final Map<String, Object> TUNED_CONSUMER =
            Map.of("max.poll.records", 5_000, "fetch.max.bytes", 8 << 20, "receive.buffer.bytes", -1);

    /** An idle group member and its polling thread. */
    private record Member(KafkaConsumer<byte[], byte[]> consumer, Thread thread) {}

    private final Target target;
    private final Map<String, Object> consumerSizes;
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaProducer<byte[], byte[]> unbatchedProducer;
    private final AtomicReference<Exception> refusal = new AtomicReference<>();
    private final List<Member> members = new ArrayList<>();

    KafkaRecordClient(Target target, boolean isTuned) {
        this.target = target;
        this.consumerSizes = isTuned ? TUNED_CONSUMER : Map.of();
        this.producer = Clients.producer(target, isTuned ? TUNED_PRODUCER : DEFAULT_PRODUCER);
        this.unbatchedProducer = Clients.producer(target, Map.of("linger.ms", 0));
    }

    @Override
    public void send(ProducerRecord<byte[], byte[]> record, Runnable onResult) {
        var unused = producer.send(record, (written, failure) -> {
            if (failure != null) {
                refusal.set(failure);
            }
            onResult.run();
        });
    }

    @Override
    public void flush() {
        producer.flush();
        if (refusal.get() != null) {
            throw new IllegalStateException("a record was not written", refusal.get());
        }
    }

    @Override
    public void writeOne(String topic, byte[] value) throws Exception {
        unbatchedProducer.send(new ProducerRecord<>(topic, value)).get();
    }

    @Override
    public void read(String topic, int records) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer("")) {
            List<TopicPartition> all = consumer.partitionsFor(topic).stream()
                    .map(partition -> new TopicPartition(topic, partition.partition()))
                    .toList();
            consumer.assign(all);
            consumer.seekToBeginning(all);
            poll(consumer, records);
        }
    }

    @Override
    public void readAsMember(String topic, int records) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer("bench-" + UUID.randomUUID())) {
            consumer.subscribe(List.of(topic));
            poll(consumer, records);
        }
    }

    private static void poll(KafkaConsumer<byte[], byte[]> consumer, int records) {
        int seen = 0;
        while (seen < records) {
            for (var record : consumer.poll(POLL)) {
                seen += record.value() == null ? 0 : 1;
            }
        }
    }

    private KafkaConsumer<byte[], byte[]> consumer(String group) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "bootstrap.servers",
                target.bootstrap(),
                "auto.offset.reset",
                "earliest",
                "isolation.level",
                "read_committed",
                "enable.auto.commit",
                !group.isEmpty()));
        settings.putAll(consumerSizes);
        if (!group.isEmpty()) {
            settings.putAll(Map.of("group.id", group, "group.protocol", "consumer"));
        }
        return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public void join(String topic, int count) {
        String group = "bench-" + UUID.randomUUID();
        for (int i = 0; i < count; i++) {
            KafkaConsumer<byte[], byte[]> consumer = consumer(group);
            consumer.subscribe(List.of(topic));
            members.add(new Member(consumer, Thread.ofPlatform().start(() -> {
                try (consumer) {
                    poll(consumer, Integer.MAX_VALUE);
                } catch (WakeupException ended) {
                    // close() has woken the consumer to stop this thread
                }
            })));
        }
    }

    @Override
    public void close() {
        producer.close();
        unbatchedProducer.close();
        members.forEach(member -> member.consumer().wakeup());
        for (Member member : members) {
            try {
                member.thread().join();
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }
}
