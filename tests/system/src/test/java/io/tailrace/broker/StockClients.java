// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static io.tailrace.support.Eventually.TIMEOUT;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own clients for whatever broker a test has. */
public abstract class StockClients {

    public abstract String address();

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

    /** For keys and values that are text. */
    public KafkaProducer<String, String> textProducer() {
        return new KafkaProducer<>(config("linger.ms", "1"), new StringSerializer(), new StringSerializer());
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
