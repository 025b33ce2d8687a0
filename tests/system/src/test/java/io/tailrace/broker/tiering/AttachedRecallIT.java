// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Stores.awaitDescribed;
import static io.tailrace.broker.tiering.Stores.tiering;
import static io.tailrace.broker.tiering.Tiers.eventually;
import static io.tailrace.broker.tiering.Tiers.numbers;
import static io.tailrace.broker.tiering.Tiers.read;
import static io.tailrace.broker.tiering.Tiers.topicSettings;
import static io.tailrace.broker.tiering.Tiers.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.Harm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node recalls topics that it has attached. Three records fill a segment. */
final class AttachedRecallIT {
    private static final TopicPartition PLAIN = new TopicPartition("plain", 0);
    private static final TopicPartition CUT = new TopicPartition("cut", 0);

    @TempDir
    private Path dir;

    @Test
    @Causes(Harm.DAMAGED_REMOTE_OBJECT)
    void aRecallStopsOnlyAtATransactionWithoutItsMarker() throws Exception {
        Path object;
        try (BrokerFixture node = start("old");
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", "t", "linger.ms", "0")) {
            write(node, node.topic("plain", 1, topicSettings()), 0, 7);
            awaitDescribed(node, PLAIN, 6);
            Tiers.awaitLocalStart(admin, PLAIN, 6);
            object = Stores.files(dir.resolve("store")).stream()
                    .filter(file -> file.toString().contains("/00000000000000000003-"))
                    .findFirst()
                    .orElseThrow();
            Files.move(object, dir.resolve("away")); // so the recall is still on when the cluster ends
            assertThat(tiering(node, "recall", "plain")).endsWith("exit 0");

            node.topic("cut", 1, topicSettings());
            producer.initTransactions();
            producer.beginTransaction();
            for (int number = 0; number < 7; number++) {
                producer.send(Tiers.record(CUT, number, null)).get();
            }
            producer.commitTransaction();
            awaitDescribed(node, CUT, 6);
        }
        Files.move(dir.resolve("away"), object);
        List<Path> objects = Stores.files(dir.resolve("store"));

        try (BrokerFixture node = start("new");
                Admin admin = node.admin()) {
            assertThat(tiering(node, "attach", "--all")).endsWith("exit 0");
            assertThat(setting(admin, "plain", "remote.storage.enable")).isEqualTo("true");
            assertThat(setting(admin, "plain", "remote.log.recall")).isEmpty();
            write(node, CUT, 6, 8);

            assertThat(tiering(node, "recall", "plain")).endsWith("exit 0");
            assertThat(tiering(node, "recall", "cut")).endsWith("exit 0");
            awaitRecalled(admin, "plain");
            assertThat(read(node, PLAIN)).isEqualTo(numbers(0, 6));
            eventually(() -> assertThat(tiering(node, "status"))
                    .contains("the recall of cut-0 is paused: the attached transaction at offset 5", "exit 1"));
            assertThat(read(node, CUT, "isolation.level", "read_committed")).isEqualTo(numbers(0, 8));

            admin.deleteRecords(Map.of(CUT, RecordsToDelete.beforeOffset(6)))
                    .all()
                    .get();
            awaitRecalled(admin, "cut");
            assertThat(read(node, CUT, "isolation.level", "read_committed")).isEqualTo(numbers(6, 8));
        }
        assertThat(objects).allMatch(Files::exists);
    }

    private BrokerFixture start(String name) {
        return BrokerFixture.start(
                dir.resolve(name),
                new Tiers(dir)
                        .settings("remote.storage.to", dir.resolve("store").toString()));
    }

    private static void awaitRecalled(Admin admin, String topic) {
        eventually(
                () -> assertThat(setting(admin, topic, "remote.storage.enable")).isEqualTo("false"));
    }

    private static String setting(Admin admin, String topic, String key) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var entry = admin.describeConfigs(List.of(resource))
                .all()
                .get()
                .get(resource)
                .get(key);
        return entry == null ? "" : entry.value();
    }
}
