// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications with Kafka's own clients on an in-memory broker. */
@Tag("slow")
class KafkaClientsInMemoryTest {

    private static final int MOST_POLLS = 200;

    private InMemoryBroker broker;

    @BeforeEach
    void start() {
        broker = InMemoryBroker.start();
        broker.createTopic("orders", 2);
    }

    @AfterEach
    void close() {
        broker.close();
    }

    private KafkaConsumer<String, String> consumer(String protocol) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        broker.address(),
                        "group.id",
                        "workers",
                        "group.protocol",
                        protocol,
                        "auto.offset.reset",
                        "earliest",
                        "isolation.level",
                        "read_committed",
                        "enable.auto.commit",
                        "false"),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private static List<String> poll(KafkaConsumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < MOST_POLLS && values.size() < count; i++) {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                values.add(record.value());
            }
        }
        return values;
    }

    private static boolean areShared(KafkaConsumer<String, String> consumer, TestMember other) {
        return consumer.assignment().size() == 1 && other.partitions().size() == 1;
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void aConsumerReadsCommitsAndGivesAPartitionAway(String protocol) {
        broker.write("orders", "alice", "one");
        broker.write("orders", "bob", "two");
        try (KafkaConsumer<String, String> consumer = consumer(protocol)) {
            consumer.subscribe(List.of("orders"));
            assertThat(poll(consumer, 2)).containsExactlyInAnyOrder("one", "two");
            consumer.commitSync();
            broker.awaitProcessed("workers", "orders");

            try (TestMember other = broker.join("workers", "orders")) {
                // For a moment, a classic consumer has no partition at all.
                for (int i = 0; i < MOST_POLLS && !areShared(consumer, other); i++) {
                    consumer.poll(Duration.ofMillis(100));
                }
                assertThat(consumer.assignment()).hasSize(1).doesNotContainAnyElementsOf(other.partitions());
            }
        }
    }

    @Test
    void transactionsOfAKafkaProducerAreReadWhenCommitted() {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", broker.address(), "transactional.id", "billing", "linger.ms", 0);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int i = 0; i < 4; i++) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("orders", 0, "key", "order " + i));
                if (i % 2 == 0) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
        assertThat(broker.records("orders")).extracting(ConsumerRecord::value).containsExactly("order 0", "order 2");
        try (KafkaConsumer<String, String> consumer = consumer("classic")) {
            consumer.subscribe(List.of("orders"));
            assertThat(poll(consumer, 2)).containsExactly("order 0", "order 2");
        }
    }

    @Test
    void anAdministratorCreatesAndDescribesTopics() throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.address()))) {
            admin.createTopics(List.of(new org.apache.kafka.clients.admin.NewTopic("bills", 3, (short) 1)))
                    .all()
                    .get();
            Map<String, TopicDescription> described =
                    admin.describeTopics(List.of("bills")).allTopicNames().get();
            assertThat(described.get("bills").partitions()).hasSize(3);
            assertThat(admin.listTopics().names().get()).contains("bills", "orders");
        }
    }
}
