// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static io.tailrace.broker.backups.Backups.awaitStatus;
import static io.tailrace.broker.backups.Backups.command;
import static io.tailrace.broker.backups.Backups.flipABit;
import static io.tailrace.broker.backups.Backups.record;
import static io.tailrace.broker.backups.Backups.records;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.Harm;
import io.tailrace.support.LogLines;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bad days of a single node's backup: each shows in the status, and a restore saves the remaining data. */
final class BackupFaultsIT {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition PRICES = new TopicPartition("prices", 0);

    @TempDir
    Path dir;

    private Backups backups;

    private final LogLines log = new LogLines("io.tailrace.broker.backup");

    @AfterEach
    void stopListening() {
        log.close();
    }

    private void awaitError(String text) {
        await().untilAsserted(() -> assertThat(log.events())
                .anyMatch(it -> it.getLevel().equals(Level.ERROR)
                        && it.getFormattedMessage().contains(text)));
    }

    @BeforeEach
    void chooseThePlace() {

        backups = new Backups(dir.resolve("mount/backup"));
    }

    private BrokerFixture start(String data, String... settings) {
        return BrokerFixture.start(dir.resolve(data), backups.settings(settings));
    }

    private static void write(BrokerFixture node, TopicPartition partition, String value, int count) {
        try (KafkaProducer<byte[], byte[]> producer = node.producer("linger.ms", "60000")) {
            IntStream.range(0, count).forEach(i -> producer.send(record(partition, "k" + i, value)));
        }
    }

    /** Backs up two topics, with three objects for {@code orders}, and returns the object with its offsets 10 to 19. */
    private Path backUpTwoTopics() throws IOException {
        try (BrokerFixture node = start("old")) {
            node.topic("orders", 1);
            node.topic("prices", 1);
            for (String value : List.of("first", "second", "third")) {
                write(node, ORDERS, value, 10);
                backups.awaitPoint();
            }
            write(node, PRICES, "intact", 5);
            backups.awaitPoint();
        }
        assertThat(backups.objects("data")).hasSize(4);
        return backups.objects("data").get(1);
    }

    @Test
    @Causes(Harm.DAMAGED_BACKUP)
    void findsAFlippedBitAndUploadsTheRecordsAgain() throws IOException {
        flipABit(backUpTwoTopics());

        try (BrokerFixture node = start("old")) {
            assertThat(command(node, "backup", "verify")).contains("Verified: ", "Note: objects were damaged");
            awaitStatus(node, "Verified: ", "exit 0");
        }

        assertThat(backups.restore(dir.resolve("new"), "--list")).contains("damaged: ");
        assertThat(backups.restore(dir.resolve("new")))
                .contains("Restored node 1")
                .doesNotContain("failed");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"))) {
            assertThat(records(node, ORDERS)).hasSize(30);
        }
    }

    @Test
    void aPartialRestoreSavesAllThatIsReadable() throws IOException {
        flipABit(backUpTwoTopics());
        Files.delete(backups.objects("data").getLast());
        String[] missing = {"orders-0: offsets 10 to 19 are missing", "prices-0: offsets 0 to 4 are missing"};

        assertThat(backups.restore(dir.resolve("new"), "--dry-run"))
                .contains(missing)
                .contains("failed: 2 ranges");
        assertThat(backups.restore(dir.resolve("refused"))).contains("failed: ", "--partial");
        assertThat(backups.restore(dir.resolve("new"), "--partial"))
                .contains(missing)
                .containsPattern("without the missing offsets: \\d+ partitions, and")
                .contains("failed: the node is restored");

        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"))) {
            assertThat(records(node, ORDERS)).hasSize(20).contains("9:k9=first", "20:k0=third");
            write(node, PRICES, "later", 1);
            assertThat(records(node, PRICES)).containsExactly("5:k0=later");
        }
    }

    @Test
    void theRestoreOfADamagedTopicNamesTheMissingOffsets() throws Exception {
        Path second = backUpTwoTopics();
        try (BrokerFixture node = start("old");
                Admin admin = node.admin()) {
            admin.deleteTopics(List.of("orders")).all().get();
            backups.awaitPoint();
            flipABit(second);

            assertThat(command(node, "restore", "topic", "orders", "--dry-run"))
                    .contains("offsets 10 to 19 are missing", "--partial", "exit 1");
            assertThat(command(node, "restore", "topic", "orders")).contains("--partial", "exit 1");
            assertThat(command(node, "restore", "topic", "orders", "--partial"))
                    .contains("Missing: orders-0: offsets 10 to 19", "orders is restored", "exit 1");
            assertThat(records(node, ORDERS)).hasSize(20).contains("9:k9=first", "20:k0=third");
        }
    }

    @Test
    @Causes(Harm.DAMAGED_BACKUP)
    void replacesAMissingObjectWithoutWaitingForAVerification() throws IOException {
        Path second = backUpTwoTopics();
        try (BrokerFixture node = start("old")) {
            command(node, "backup", "verify");
            Files.delete(second);

            awaitStatus(node, "Note: objects were damaged or missing", "exit 0");
        }
        assertThat(backups.restore(dir.resolve("new"), "--list")).contains("damaged: ");
        assertThat(backups.restore(dir.resolve("new"), "--dry-run")).contains("All records can be read");
    }

    @Test
    @Causes(Harm.DAMAGED_BACKUP)
    void continuesFromAnEarlierCatalogIfTheNewestIsUnreadable() throws IOException {
        backUpTwoTopics();
        Files.write(backups.objects("points").getLast(), new byte[0]);

        assertThat(backups.restore(dir.resolve("new"), "--list")).contains("points from", "damaged: 1 points");
        assertThat(backups.restore(dir.resolve("new"))).contains("is skipped, because", "Restored node 1");
        try (BrokerFixture node = start("old")) {
            backups.awaitPoint();
            awaitStatus(node, "Newest point", "Note: objects were damaged", "exit 0");
        }
        assertThat(backups.objects("data")).as("nothing is uploaded again").hasSize(4);
    }

    @Test
    @Causes(errors = "a copy of this cluster writes to the backup")
    void aCopyOfTheDiskDoesNotWriteIntoTheOriginalsBackup() throws IOException {
        backUpTwoTopics();
        Backups.copy(dir.resolve("old"), dir.resolve("staging"));
        String folder = backups.objects("data")
                .getFirst()
                .getParent()
                .getParent()
                .getFileName()
                .toString();

        try (BrokerFixture original = start("old")) {
            backups.awaitPoint();
            try (BrokerFixture staging = start("staging")) {
                write(original, PRICES, "original", 5);
                write(staging, PRICES, "staging", 5);
                awaitStatus(staging, "a copy of this cluster writes to the backup " + folder, "exit 1");
                awaitError("a copy of this cluster");
                assertThat(metrics(staging)).containsPattern("tailrace_backup_problems [1-9]");
                assertThat(command(staging, "backup", "clear")).contains("exit 0");
                awaitStatus(staging, "exit 0");
            }
            backups.awaitPoint();
            awaitStatus(original, "Backup " + folder, "exit 0");
        }

        assertThat(backups.restore(dir.resolve("new"), "--backup", folder)).contains("Restored node 1");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"))) {
            assertThat(records(node, PRICES)).hasSize(10).endsWith("9:k4=original");
        }
    }

    private static String metrics(BrokerFixture node) throws IOException {
        try (InputStream page = URI.create(node.web() + "metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    @Causes(errors = {"has disappeared", "were deleted before the backup got them"})
    void reportsALostStoreAndTheRecordsThatItMissedAndDoesNotCreateItAgain() throws Exception {
        backUpTwoTopics();
        try (BrokerFixture node = start("old");
                Admin admin = node.admin()) {
            backups.awaitPoint();
            Files.move(dir.resolve("mount"), dir.resolve("unmounted"));
            awaitStatus(node, "has disappeared", "exit 1");
            awaitError("has disappeared");
            Instant lost = Instant.now();
            write(node, ORDERS, "missed", 10);
            admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(40)))
                    .all()
                    .get();
            node.restart();
            awaitStatus(node, "has disappeared", "exit 1");
            await().until(() -> Instant.now().isAfter(lost.plusSeconds(2))); // the next point is late
            assertThat(dir.resolve("mount")).doesNotExist();

            Files.move(dir.resolve("unmounted"), dir.resolve("mount"));
            awaitStatus(
                    node, "orders-0: records at offsets 30 to 39 were deleted before the backup got them", "exit 1");
            awaitError("offsets 30 to 39 were deleted");
            command(node, "backup", "clear");
            awaitStatus(node, "exit 0");

            Files.move(dir.resolve("mount"), dir.resolve("destroyed"));
            awaitStatus(node, "tailrace backup new", "exit 1");
            assertThat(command(node, "backup", "new")).contains("exit 0");
            backups.awaitPoint();
            awaitStatus(node, "exit 0");
        }
    }

    @Test
    void warnsOfRetentionAndCanSuspendIt() throws Exception {
        Instant point;
        try (BrokerFixture node = start("old", "log.retention.ms", "-1");
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer()) {
            node.topic("orders", 1);
            long oldMs = Instant.now().minus(Duration.ofDays(9)).toEpochMilli();
            producer.send(new ProducerRecord<>("orders", 0, oldMs, null, new byte[] {'v'}))
                    .get();
            point = backups.awaitPoint();
            admin.deleteTopics(List.of("orders")).all().get();
            backups.awaitPoint();
        }
        assertThat(backups.restore(dir.resolve("warned"), "--at", point.toString()))
                .contains("retention will delete records of orders", "--no-retention");
        assertThat(backups.restore(dir.resolve("kept"), "--at", point.toString(), "--no-retention"))
                .doesNotContain("Warning");

        try (BrokerFixture node = start("old", "log.retention.ms", "1")) {
            assertThat(command(node, "restore", "topic", "orders", "--as", "expired"))
                    .contains("retention would delete all records of expired", "--no-retention", "exit 1");
            assertThat(command(node, "restore", "topic", "orders", "--as", "expired", "--config", "retention.ms=1"))
                    .contains("Warning: Retention will delete records of expired at once", "exit 0");
        }
        try (BrokerFixture node = start("old", "log.retention.check.interval.ms", "10")) {
            assertThat(command(node, "restore", "topic", "orders", "--as", "default"))
                    .contains("Warning: Retention will delete records of default in a week");
            assertThat(command(
                            node, "restore", "topic", "orders", "--as", "warned", "--config", "retention.ms=604800000"))
                    .contains("Warning: Retention will delete records of warned at once");
            assertThat(command(
                            node,
                            "restore",
                            "topic",
                            "orders",
                            "--as",
                            "longer",
                            "--config",
                            "retention.ms=2592000000"))
                    .doesNotContain("Warning");
            assertThat(command(node, "restore", "topic", "orders", "--no-retention"))
                    .doesNotContain("Warning");
            await().until(() -> records(node, new TopicPartition("warned", 0)).isEmpty());
            assertThat(records(node, new TopicPartition("default", 0))).containsExactly("0:=v");
            assertThat(records(node, new TopicPartition("longer", 0))).containsExactly("0:=v");
            assertThat(records(node, ORDERS)).containsExactly("0:=v");
        }
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("kept"), "log.retention.check.interval.ms", "10")) {
            assertThat(command(node, "topics", "config", "orders")).containsPattern("retention.ms[ =]+-1");
            assertThat(records(node, ORDERS)).containsExactly("0:=v");
        }
    }

    @Test
    void aRestoreNamesTheCopiesOfAMirror() {
        try (BrokerFixture source = BrokerFixture.start(dir.resolve("source"));
                BrokerFixture node = start("old")) {
            source.topic("orders", 1);
            await().untilAsserted(() ->
                    assertThat(command(node, "mirror", source.address())).containsPattern("orders +following"));
            backups.awaitPoint();
        }

        assertThat(backups.restore(dir.resolve("new"), "--dry-run"))
                .contains("Warning: These copies of a mirror return as ordinary, writable topics: orders.");
    }

    @Test
    void aRestoredTopicGetsItsShareGroupsBack() throws Exception {
        try (BrokerFixture node = start("old", "share.coordinator.state.topic.num.partitions", "1");
                Admin admin = node.admin()) {
            node.topic("orders", 1);
            write(node, ORDERS, "v", 15);
            await().ignoreExceptions().untilAsserted(() -> admin.alterShareGroupOffsets("workers", Map.of(ORDERS, 10L))
                    .all()
                    .get());
            backups.awaitPoint();
            admin.deleteTopics(List.of("orders")).all().get();

            assertThat(command(node, "restore", "topic", "orders")).contains("positions of 1 groups", "exit 0");

            assertThat(admin.listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec()))
                            .partitionsToOffsetInfo("workers")
                            .get()
                            .get(ORDERS)
                            .startOffset())
                    .isEqualTo(10);
        }
    }
}
