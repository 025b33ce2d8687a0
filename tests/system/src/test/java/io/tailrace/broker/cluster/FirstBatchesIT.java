// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's producer sends a batch with a sequence above 0 to a leader whose log does not know it. */
@Tag("cluster")
@RunsAlone
final class FirstBatchesIT {

    private static final String TOPIC = "orders";
    private static final String HOUR_MS = "3600000";

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void theSecondBatchWaitsForTheFirstWhichHangsAtTheOldLeader(@TempDir Path dir) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.serving(dir, 3)) {
            StockClients survivors = StockClients.at(cluster.address(2) + "," + cluster.address(3));
            KafkaProducer<String, String> producer = survivors.stringProducer(
                    "linger.ms",
                    "0",
                    "request.timeout.ms",
                    HOUR_MS,
                    "delivery.timeout.ms",
                    HOUR_MS,
                    "max.block.ms",
                    "1000");
            try {
                try (Admin admin = survivors.admin()) {
                    // The producer is older than the topic, and has connections to both leaders.
                    createTopics(admin, new NewTopic("earlier", Map.of(0, List.of(1), 1, List.of(2))));
                    cluster.eventually(() -> send(producer, "earlier", 0, "a").get(60, SECONDS));
                    cluster.eventually(() -> send(producer, "earlier", 1, "b").get(60, SECONDS));
                    createTopics(admin, new NewTopic(TOPIC, Map.of(0, List.of(1, 2, 3))));
                }
                cluster.eventually(() -> assertThat(leader(producer)).isOne());

                cluster.pause(1);
                Future<RecordMetadata> first = send(producer, TOPIC, 0, "first");
                cluster.eventually(
                        () -> assertThat(metric(producer, "requests-in-flight")).isOne());
                cluster.eventually(() -> {
                    // A missing partition refreshes the metadata. A periodic refresh could hang at the paused node.
                    assertThat(send(producer, TOPIC, 1, "never sent")).failsWithin(Duration.ofSeconds(60));
                    assertThat(leader(producer)).isIn(2, 3);
                });
                double retries = metric(producer, "record-retry-total");
                Future<RecordMetadata> second = send(producer, TOPIC, 0, "second");
                cluster.eventually(() -> assertThat(second.isDone() || metric(producer, "record-retry-total") > retries)
                        .isTrue());
                assertThat(second).isNotDone();
                cluster.kill(1);

                assertThat(first.get(60, SECONDS).offset()).isZero();
                assertThat(second.get(60, SECONDS).offset()).isOne();
            } finally {
                producer.close(Duration.ZERO);
            }
            assertThat(values(survivors)).containsExactly("first", "second");
        }
    }

    @Test
    void aProducerContinuesInATopicThatWasCreatedAgain(@TempDir Path dir) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.serving(dir, 3, "auto.create.topics.enable", "false");
                Admin admin = cluster.admin();
                KafkaProducer<String, String> producer = cluster.clients().textProducer()) {
            NewTopic topic = new NewTopic(TOPIC, 1, (short) 3);
            createTopics(admin, topic);
            send(producer, TOPIC, 0, "deleted").get(60, SECONDS);
            admin.deleteTopics(List.of(TOPIC)).all().get();
            createTopics(admin, topic);
            cluster.eventually(() -> assertThat(values(cluster.clients())).isEmpty());

            send(producer, TOPIC, 0, "first").get(60, SECONDS);
            send(producer, TOPIC, 0, "second").get(60, SECONDS);

            assertThat(values(cluster.clients())).containsExactly("first", "second");
        }
    }

    /** Returns the leader in the producer's metadata, or -1. */
    private static int leader(KafkaProducer<String, String> producer) {
        Node leader = producer.partitionsFor(TOPIC).getFirst().leader();
        return leader == null ? -1 : leader.id();
    }

    private static Future<RecordMetadata> send(
            KafkaProducer<String, String> producer, String topic, int partition, String value) {
        return producer.send(new ProducerRecord<>(topic, partition, null, value));
    }

    private static double metric(KafkaProducer<String, String> producer, String name) {
        return producer.metrics().entrySet().stream()
                .filter(it -> it.getKey().group().equals("producer-metrics")
                        && it.getKey().name().equals(name))
                .mapToDouble(it -> (double) it.getValue().metricValue())
                .findFirst()
                .orElseThrow();
    }

    private static List<String> values(StockClients clients) {
        return clients.readAll(TOPIC, 1).stream().map(ConsumerRecord::value).toList();
    }
}
