// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Tiers.awaitLocalStart;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Minio;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with the limits that the launcher computes for the chart's default memory of 1 GiB. */
@Tag("cluster")
final class TieredLargeRecordsIT {
    private static final int PARTITIONS = 6;
    private static final List<String> JVM = Stream.concat(
                    NodeJvm.SMALL.stream(), Stream.of("-XX:MaxDirectMemorySize=384m", "-XX:+ExitOnOutOfMemoryError"))
            .toList();

    @TempDir
    private Path dir;

    @Test
    void recordsOf45MegabytesPassThroughTheStore() throws Exception {
        passThrough(new Tiers(dir).settings());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recordsOf45MegabytesPassThroughMinio(boolean isEncrypted) throws Exception {
        try (Minio minio = Minio.start(dir.resolve("minio"))) {
            minio.createBucket("large");
            Map<String, String> settings = Tiers.map(new Tiers(dir).settings());
            settings.putAll(minio.settings("remote.storage", "large"));
            if (isEncrypted) {
                settings.put("remote.storage.secret", "the secret of the tests");
            }
            passThrough(Stores.pairs(settings));
        }
    }

    private void passThrough(String... settings) throws Exception {
        byte[] value = new byte[45_000_000];
        new Random(1).nextBytes(value);
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(index -> new TopicPartition("large", index))
                .toList();
        try (NodeProcess node = NodeProcess.start(dir.resolve("node"), JVM, settings)) {
            StockClients clients = new StockClients() {
                @Override
                public String address() {
                    return node.address();
                }
            };
            clients.topic("large", PARTITIONS, "max.message.bytes", "50000000");
            try (KafkaProducer<byte[], byte[]> producer = clients.producer(
                    "max.request.size", "50000000", "buffer.memory", "50000000", "enable.idempotence", "false")) {
                for (TopicPartition partition : partitions) {
                    producer.send(new ProducerRecord<>("large", partition.partition(), null, value))
                            .get();
                }
            }
            try (Admin admin = clients.admin()) {
                Tiers.configure(
                        admin, partitions.getFirst(), "remote.storage.enable", "true", "local.retention.ms", "1");
                partitions.forEach(partition -> awaitLocalStart(admin, partition, 1));
            }

            try (KafkaConsumer<byte[], byte[]> consumer = clients.consumer(partitions.getFirst())) {
                consumer.assign(partitions);
                consumer.seekToBeginning(partitions);
                for (int count = 0; count < PARTITIONS; ) {
                    for (var record : BrokerFixture.poll(consumer, 1)) {
                        assertThat(Arrays.equals(record.value(), value)).isTrue();
                        count++;
                    }
                }
            } finally {
                assertThat(node.output()).doesNotContain("OutOfMemoryError");
            }
        }
    }
}
