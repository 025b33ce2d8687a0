// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.bench.Clients;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** The jobs that use Kafka's protocol, with Apache Kafka's Java clients. They are also the baselines of other interfaces. */
final class KafkaJobs {

    /** The number of requests that wait for their answers at a time. */
    static final int REQUESTS_IN_FLIGHT = 50;

    private static final Duration POLL = Duration.ofMillis(100);
    private static final Map<String, Object> BULK = Map.of("batch.size", 512 << 10, "buffer.memory", 16L << 20);
    private static final int BULK_PRODUCERS = 8;

    static final Job PRODUCE = Job.of("kafka-clients", trial -> {
        String topic = trial.newTopic(Map.of());
        var unused = trial.input().keyed();
        trial.timed(() -> write(trial, topic));
        trial.expectInputIn(topic);
    });

    static final Job PRODUCE_IN_BATCHES = acknowledged("kafka-clients, 500 at a time", HttpJobs.BATCH);

    static final Job PRODUCE_SINGLY = acknowledged("kafka-clients, one write at a time", 1);

    static final Job CONSUME = Job.of("kafka-clients", trial -> {
        String topic = trial.source();
        trial.timed(trial.input().checksum(), () -> read(trial, topic));
    });

    static final Job FILL_MAP = Job.of("kafka-clients into a map", trial -> {
        String topic = trial.source();
        trial.timed(trial.input().checksum(), () -> {
            Map<String, String> map = new HashMap<>();
            read(trial, topic, it -> map.put(new String(it.key(), UTF_8), new String(it.value(), UTF_8)));
            return map.values().stream().mapToLong(Input::checksum).sum();
        });
    });

    static final Job SHARE = Job.of("Kafka's share consumer", trial -> {
        String topic = trial.source();
        String group = UUID.randomUUID().toString();
        Clients.beginShareGroupAtFirstRecord(trial.target(), group);
        Map<String, Object> settings =
                Map.of("bootstrap.servers", trial.target().bootstrap(), "group.id", group);
        var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        trial.atEnd(consumer::close);
        trial.timed(trial.input().checksum(), () -> {
            AtomicLong sum = new AtomicLong();
            consumer.subscribe(List.of(topic));
            poll(consumer::poll, trial.input().size(), it -> sum.addAndGet(Input.checksum(it.value())));
            return sum.get();
        });
    });

    static final Job SCHEDULE = Job.of("schedules that are due at once", trial -> {
        String target = trial.newTopic(Map.of());
        relay(trial, trial.newTopic(Map.of("schedule.target", target)), target);
    });

    static final Job WRITE_AND_READ = Job.of("the same records through a plain topic", trial -> {
        String topic = trial.newTopic(Map.of());
        relay(trial, topic, topic);
    });

    /** Does what a request and its answer need: a write, a read, a write in a transaction, and a read. */
    static final Job ECHO = Job.of("kafka-clients, with a transaction for 50", trial -> {
        String requests = trial.newTopic(Map.of());
        String answers = trial.newTopic(Map.of());
        var sender = producer(trial, Map.of());
        var service = producer(trial, Map.of("transactional.id", requests));
        var requestReader = consumer(trial, requests);
        var answerReader = consumer(trial, answers);
        service.initTransactions();
        List<ProducerRecord<byte[], byte[]>> all = recordList(trial, requests);
        trial.timed(trial.input().checksum(), () -> {
            AtomicLong sum = new AtomicLong();
            for (List<ProducerRecord<byte[], byte[]>> batch : Input.batches(all, REQUESTS_IN_FLIGHT)) {
                send(sender, batch);
                service.beginTransaction();
                poll(requestReader::poll, batch.size(), it -> {
                    var unused = service.send(new ProducerRecord<>(answers, it.key(), it.value()));
                });
                service.commitTransaction();
                poll(answerReader::poll, batch.size(), it -> sum.addAndGet(Input.checksum(it.value())));
            }
            return sum.get();
        });
    });

    static final Job PRODUCE_BESIDE_BULK = Job.of("single writes beside eight bulk producers", trial -> {
        ProducerRecord<byte[], byte[]> large = new ProducerRecord<>(trial.newTopic(Map.of()), new byte[100_000]);
        AtomicBoolean isOver = new AtomicBoolean();
        List<Future<?>> floods = new ArrayList<>();
        try (var threads = Executors.newFixedThreadPool(BULK_PRODUCERS)) {
            try {
                for (int i = 0; i < BULK_PRODUCERS; i++) {
                    var producer = producer(trial, BULK);
                    producer.send(large).get();
                    floods.add(threads.submit(() -> {
                        while (!isOver.get()) {
                            var unused = producer.send(large);
                        }
                    }));
                }
                PRODUCE_SINGLY.steps().run(trial);
            } finally {
                isOver.set(true);
            }
        }
        for (Future<?> flood : floods) {
            flood.get();
        }
    });

    static final Job KAFKA_BESIDE_BULK = Job.of("Apache Kafka under the same load", trial -> {
        trial.moveToKafka();
        PRODUCE_BESIDE_BULK.steps().run(trial);
    });

    private KafkaJobs() {}

    private static Job acknowledged(String title, int batchSize) {
        return Job.of(title, trial -> {
            String topic = trial.newTopic(Map.of());
            var producer = producer(trial, Map.of("batch.size", 64 << 10));
            List<ProducerRecord<byte[], byte[]>> all = recordList(trial, topic);
            var unused = producer.partitionsFor(topic);
            trial.timed(() -> {
                for (List<ProducerRecord<byte[], byte[]>> batch : Input.batches(all, batchSize)) {
                    send(producer, batch);
                }
            });
            trial.expectInputIn(topic);
        });
    }

    private static void relay(Trial trial, String from, String to) throws Exception {
        List<ProducerRecord<byte[], byte[]>> all = recordList(trial, from);
        all.forEach(it -> it.headers().add("deliver-after", "1ms".getBytes(UTF_8)));
        var producer = producer(trial, BULK);
        trial.timed(trial.input().checksum(), () -> {
            send(producer, all);
            return read(trial, to);
        });
    }

    /** Returns the input as records. The stream must be closed. */
    @SuppressWarnings("StreamResourceLeak")
    static Stream<ProducerRecord<byte[], byte[]>> records(Trial trial, String topic) throws IOException {
        return Files.lines(trial.input().keyed()).map(line -> {
            int tab = line.indexOf('\t');
            return new ProducerRecord<>(
                    topic,
                    line.substring(0, tab).getBytes(UTF_8),
                    line.substring(tab + 1).getBytes(UTF_8));
        });
    }

    private static List<ProducerRecord<byte[], byte[]>> recordList(Trial trial, String topic) throws IOException {
        try (var records = records(trial, topic)) {
            return records.toList();
        }
    }

    /** Writes the input in large batches. */
    static void write(Trial trial, String topic) throws IOException {
        write(trial, topic, BULK);
    }

    static void write(Trial trial, String topic, Map<String, Object> settings) throws IOException {
        try (var producer = Clients.producer(trial.target(), settings);
                var records = records(trial, topic)) {
            send(producer, records::iterator);
        }
    }

    /** Returns when all records are acknowledged. */
    private static void send(KafkaProducer<byte[], byte[]> producer, Iterable<ProducerRecord<byte[], byte[]>> records)
            throws IOException {
        AtomicReference<Exception> refusal = new AtomicReference<>();
        for (ProducerRecord<byte[], byte[]> record : records) {
            var unused = producer.send(record, (written, failure) -> {
                if (failure != null) {
                    refusal.set(failure);
                }
            });
        }
        producer.flush();
        if (refusal.get() != null) {
            throw new IOException("a record was not written: " + refusal.get(), refusal.get());
        }
    }

    /** Reads as many records as the input has, and returns their checksum. */
    static long read(Trial trial, String topic) throws Exception {
        AtomicLong sum = new AtomicLong();
        read(trial, topic, it -> sum.addAndGet(Input.checksum(it.value())));
        return sum.get();
    }

    private static void read(Trial trial, String topic, Consumer<ConsumerRecord<byte[], byte[]>> action)
            throws Exception {
        poll(consumer(trial, topic)::poll, trial.input().size(), action);
    }

    static long count(Trial trial, String topic) throws Exception {
        return Clients.sumOfOffsets(trial.target(), topic, Trial.PARTITIONS, OffsetSpec.latest());
    }

    private static KafkaProducer<byte[], byte[]> producer(Trial trial, Map<String, Object> settings) {
        var producer = Clients.producer(trial.target(), settings);
        trial.atEnd(producer::close);
        return producer;
    }

    private static KafkaConsumer<byte[], byte[]> consumer(Trial trial, String topic) {
        var consumer = Clients.consumer(trial.target(), topic, Trial.PARTITIONS);
        trial.atEnd(() -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
        return consumer;
    }

    private interface Poller {
        ConsumerRecords<byte[], byte[]> poll(Duration timeout);
    }

    private static void poll(Poller consumer, int count, Consumer<ConsumerRecord<byte[], byte[]>> action)
            throws Exception {
        AtomicLong left = new AtomicLong(count);
        Trial.repeatUntil(count + " records", () -> {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
            records.forEach(action);
            return left.addAndGet(-records.count()) <= 0;
        });
    }
}
