// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.support.KafkaCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.assertj.core.api.SoftAssertionsProvider.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Prints how fast a stock consumer and a mirror read one topic of Apache Kafka, in turn: {@code -Dtailrace.megabytes=1000 -Dtailrace.nodes=3}. */
@Tag("kafka-peer")
@Timeout(600)
final class MirrorSpeedIT {
    private static final int MEGABYTES = Integer.getInteger("tailrace.megabytes", 20);
    private static final int NODES = Integer.getInteger("tailrace.nodes", 1);
    private static final int RECORD_BYTES = Integer.getInteger("tailrace.record.bytes", 100);
    private static final int RECORDS_PER_PARTITION = (int) (MEGABYTES * 1_000_000L / RECORD_BYTES / 3);
    private static final List<TopicPartition> PARTITIONS = IntStream.range(0, 3)
            .mapToObj(it -> new TopicPartition("large", it))
            .toList();

    @Test
    void copiesALargeTopic(@TempDir Path dir) throws Exception {
        try (KafkaCluster kafka = new KafkaCluster(dir.resolve("kafka"), 1);
                ClusterProcesses nodes = new ClusterProcesses(dir, NODES);
                MirrorClients source = new MirrorClients(kafka.bootstrap());
                MirrorClients target = new MirrorClients(nodes.bootstrap())) {
            kafka.start();
            for (int node = 1; node <= NODES; node++) {
                nodes.start(node);
            }
            source.topic("large", PARTITIONS.size());
            String value = "x".repeat(RECORD_BYTES);
            try (KafkaProducer<String, String> producer = source.producer("batch.size", "131072")) {
                for (int i = 0; i < RECORDS_PER_PARTITION * PARTITIONS.size(); i++) {
                    var unused = producer.send(new ProducerRecord<>("large", i % PARTITIONS.size(), null, value));
                }
            }
            nodes.eventually(() -> assertThat(target.admin
                            .describeMetadataQuorum()
                            .quorumInfo()
                            .get()
                            .voters())
                    .hasSize(NODES));
            for (int round = 0; round < 4; round++) {
                measure("consumer", kafka, () -> consume(source));
                measure("mirror", kafka, () -> {
                    target.mirror(source.address);
                    for (TopicPartition partition : PARTITIONS) {
                        eventually(() -> assertThat(target.end(partition)).isEqualTo(RECORDS_PER_PARTITION));
                    }
                });
                target.mirror("stop", "--delete");
            }
        }
    }

    private static void consume(MirrorClients source) {
        Map<String, Object> config = Map.of("bootstrap.servers", source.address, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(PARTITIONS);
            for (int left = RECORDS_PER_PARTITION * PARTITIONS.size(); left > 0; ) {
                left -= consumer.poll(Duration.ofSeconds(1)).count();
            }
        }
    }

    private static void measure(String reader, KafkaCluster kafka, ThrowingRunnable work) throws Exception {
        Duration cpu = kafka.cpu(1);
        long startNs = System.nanoTime();
        work.run();
        System.out.printf(
                "%s: %.0f MB/s, the source's CPU %d ms%n",
                reader,
                MEGABYTES * 1e9 / (System.nanoTime() - startNs),
                kafka.cpu(1).minus(cpu).toMillis());
    }
}
