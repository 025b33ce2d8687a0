// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic that is compacted between two points of the backup, and keeps no tombstones by its own settings. */
class CompactedBackupIT {

    private static final int LARGE_BYTES = 500_000;

    @TempDir
    Path dir;

    @Test
    void uploadsFollowTheWritesAndDeletedKeysStayDeleted() throws Exception {
        Backups backups = new Backups(dir.resolve("backup"));
        String[] settings = backups.settings("backup.interval.ms", "1000", "log.cleaner.backoff.ms", "10");
        TopicPartition table;
        long lastOffset = 0;
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("data"), settings);
                KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false")) {
            table = node.topic(
                    "table", 1, "cleanup.policy", "compact", "max.compaction.lag.ms", "1", "delete.retention.ms", "0");
            write(producer, "large", new byte[LARGE_BYTES]);
            write(producer, "deleted", new byte[1]);
            backups.awaitPoint();

            write(producer, "deleted", null);
            for (int round = 0; round < 2; round++) {
                for (int i = 0; i < 10; i++) {
                    lastOffset = write(producer, "counter", new byte[] {(byte) i});
                }
                backups.awaitPoint();
            }

            assertThat(largeObjects(backups.place())).isOne();
        }
        assertThat(backups.restore(dir.resolve("restored"))).contains("Restored node");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("restored"));
                KafkaConsumer<byte[], byte[]> consumer = node.consumer(table)) {
            long end = lastOffset + 1;
            Map<String, byte[]> values = new HashMap<>();
            eventually(() -> {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    values.compute(new String(record.key(), UTF_8), (key, old) -> record.value());
                }
                assertThat(consumer.position(table)).isEqualTo(end);
            });
            assertThat(values).containsOnlyKeys("large", "counter");
        }
    }

    private static long write(KafkaProducer<byte[], byte[]> producer, String key, byte[] value) throws Exception {
        Thread.sleep(5); // so that each record begins a segment, and compaction can reach its predecessor
        return producer.send(new ProducerRecord<>("table", key.getBytes(UTF_8), value))
                .get()
                .offset();
    }

    private static long largeObjects(Path store) throws IOException {
        try (Stream<Path> folders = Files.list(store);
                Stream<Path> objects =
                        Files.list(folders.findFirst().orElseThrow().resolve("data"))) {
            return objects.filter(file -> file.toFile().length() > LARGE_BYTES).count();
        }
    }
}
