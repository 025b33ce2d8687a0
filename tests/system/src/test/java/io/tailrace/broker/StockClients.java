// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static io.tailrace.support.Eventually.TIMEOUT;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own clients for whatever broker a test has. */
public abstract class StockClients {

    public abstract String address();

    /** Returns the clients for these {@code bootstrap.servers}. */
    public static StockClients at(String address) {
        return new StockClients() {
            @Override
            public String address() {
                return address;
            }
        };
    }

    public Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", address()));
    }

    /** Creates a topic; {@code settings} are pairs of key and value. */
    public TopicPartition topic(String name, int partitions, String... settings) {
        Map<String, String> configs = new HashMap<>();
        for (int i = 0; i < settings.length; i += 2) {
            configs.put(settings[i], settings[i + 1]);
        }
        try (Admin admin = admin()) {
            admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1).configs(configs)))
                    .all()
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            return new TopicPartition(name, 0);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    public KafkaProducer<byte[], byte[]> producer(String... settings) {
        return new KafkaProducer<>(config(settings), new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Returns a producer of text with {@code linger.ms=1}. */
    public KafkaProducer<String, String> textProducer() {
        return stringProducer("linger.ms", "1");
    }

    /** Returns a producer of text with Kafka's defaults, but for these pairs of key and value. */
    public KafkaProducer<String, String> stringProducer(String... settings) {
        return new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
    }

    /** Returns a consumer of text with Kafka's defaults, but for these pairs of key and value. It has no partitions yet. */
    public KafkaConsumer<String, String> stringConsumer(String... settings) {
        return new KafkaConsumer<>(config(settings), new StringDeserializer(), new StringDeserializer());
    }

    /** Sends the records with the numbers from 0 to {@code count - 1} through a {@link #textProducer}, and closes it. */
    public void produce(int count, IntFunction<ProducerRecord<String, String>> record) {
        try (KafkaProducer<String, String> producer = textProducer()) {
            for (int i = 0; i < count; i++) {
                var unused = producer.send(record.apply(i));
            }
        }
    }

    /** Returns the records of the first partitions of a topic as text, from their beginnings to their present ends. */
    public List<ConsumerRecord<String, String>> readAll(String topic, int partitions, String... settings) {
        Map<String, Object> config = config(settings);
        config.putIfAbsent("auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions(topic, partitions));
            return readAll(consumer);
        }
    }

    /** Polls until the consumer has reached the present ends of its partitions. */
    public static <K, V> List<ConsumerRecord<K, V>> readAll(KafkaConsumer<K, V> consumer) {
        Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
        List<ConsumerRecord<K, V>> records = new ArrayList<>();
        while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
        }
        return records;
    }

    public static void createTopics(Admin admin, NewTopic... topics) throws ExecutionException, InterruptedException {
        admin.createTopics(List.of(topics)).all().get();
    }

    /** Adds a SCRAM user, or sets a user's password, with 4,096 iterations. */
    public static void addUser(Admin admin, String name, ScramMechanism mechanism, String password)
            throws ExecutionException, InterruptedException {
        ScramCredentialInfo credential = new ScramCredentialInfo(mechanism, 4096);
        admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(name, credential, password)))
                .all()
                .get();
    }

    public static long listOffset(Admin admin, TopicPartition partition, OffsetSpec spec)
            throws ExecutionException, InterruptedException {
        return admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    /** Returns the end offsets of the first partitions of a topic, in the order of the partitions. */
    public static List<Long> endOffsets(Admin admin, String topic, int partitions)
            throws ExecutionException, InterruptedException {
        List<TopicPartition> all = partitions(topic, partitions);
        var ends = admin.listOffsets(all.stream().collect(Collectors.toMap(it -> it, it -> OffsetSpec.latest())))
                .all()
                .get();
        return all.stream().map(it -> ends.get(it).offset()).toList();
    }

    public static Map<TopicPartition, OffsetAndMetadata> committed(Admin admin, String group)
            throws ExecutionException, InterruptedException {
        return admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
    }

    private static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(it -> new TopicPartition(topic, it))
                .toList();
    }

    /** A consumer that is assigned the partition, from its beginning. */
    public KafkaConsumer<byte[], byte[]> consumer(TopicPartition partition, String... settings) {
        Map<String, Object> config = config(settings);
        config.putIfAbsent("auto.offset.reset", "earliest");
        KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(List.of(partition));
        return consumer;
    }

    private Map<String, Object> config(String... settings) {
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", address());
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        return config;
    }
}
