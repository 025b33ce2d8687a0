// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Kafka's own share consumers, as they are, of a node that allows locks of an hour. */
public record ShareClients(BrokerFixture node) {

    /** Such a node. */
    public static BrokerFixture start(java.nio.file.Path dir, String... settings) throws Exception {
        List<String> all = new ArrayList<>(List.of(
                "group.share.max.record.lock.duration.ms",
                "3600000",
                "share.coordinator.state.topic.num.partitions",
                "3"));
        all.addAll(List.of(settings));
        return BrokerFixture.startToRestart(dir, all.toArray(String[]::new));
    }

    /** In a group that begins with the first record, and in which none comes again because the machine is busy. */
    KafkaShareConsumer<String, String> join(String group, String topic, String... settings) throws Exception {
        configure(group, "share.auto.offset.reset", "earliest");
        configure(group, "share.record.lock.duration.ms", "3600000");
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", node.address());
        config.put("group.id", group);
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        KafkaShareConsumer<String, String> consumer =
                new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    public void configure(String group, String key, String value) throws Exception {
        try (Admin admin = node.admin()) {
            configure(admin, group, key, value);
        }
    }

    public static void configure(Admin admin, String group, String key, String value) throws Exception {
        admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.GROUP, group),
                        List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
                .all()
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    public void produce(String topic, int from, int to) {
        try (KafkaProducer<String, String> producer = node.textProducer()) {
            for (int i = from; i < to; i++) {
                producer.send(new ProducerRecord<>(topic, "k" + i, "v" + i));
            }
        }
    }

    static List<ConsumerRecord<String, String>> poll(KafkaShareConsumer<String, String> consumer) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        while (records.isEmpty()) {
            assertThat(System.nanoTime()).as("no records came").isLessThan(deadline);
            consumer.poll(Duration.ofMillis(500)).forEach(records::add);
        }
        return records;
    }
}
