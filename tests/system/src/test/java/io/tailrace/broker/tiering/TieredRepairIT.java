// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Tiers.awaitLocalStart;
import static io.tailrace.broker.tiering.Tiers.configure;
import static io.tailrace.broker.tiering.Tiers.eventually;
import static io.tailrace.broker.tiering.Tiers.numbers;
import static io.tailrace.broker.tiering.Tiers.offset;
import static io.tailrace.broker.tiering.Tiers.read;
import static io.tailrace.broker.tiering.Tiers.topicSettings;
import static io.tailrace.broker.tiering.Tiers.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.Harm;
import io.tailrace.broker.backups.Backups;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.log.TopicSettings;
import io.tailrace.support.TestOptions;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node with both tiering and the backup, each of which repairs the other. An object has three records as a rule. */
final class TieredRepairIT {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);
    private static final long SEED = TestOptions.seed();
    private static final int MAX_FAULTS = TestOptions.size(3, 30);

    @TempDir
    private Path dir;

    private Backups backups() {
        return new Backups(dir.resolve("backup"));
    }

    private BrokerFixture start(String... settings) throws IOException {
        String[] store = {"remote.storage.to", dir.resolve("store").toString()};
        return BrokerFixture.startToRestart(
                dir.resolve("data"),
                new Tiers(dir)
                        .settings(Stream.concat(Stream.of(store), Stream.of(settings))
                                .toArray(String[]::new)));
    }

    @Test
    @Causes(Harm.DAMAGED_REMOTE_OBJECT)
    void aNewBackupSkipsALostObjectAndCopiesItWhenItIsBack() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings());
            write(node, EVENTS, 0, 10);
            awaitLocalStart(admin, EVENTS, 9);
        }
        Path object = objects().get(1);
        Files.move(object, dir.resolve("away"));
        String[] missing = {"events-0: offsets 3 to 5 are missing, because", object.getFileName() + " is missing"};

        try (BrokerFixture node = start(backups().settings())) {
            eventually(() -> assertThat(Backups.command(node, "backup", "status"))
                    .contains(missing)
                    .endsWith("exit 1"));
            backups().awaitPoint();
            assertThat(backups().restore(dir.resolve("refused")))
                    .contains(missing)
                    .contains("failed", "--partial");
            assertThat(backups().restore(dir.resolve("partial"), "--partial")).contains(missing);
            assertThat(Backups.command(node, "restore", "topic", "events", "--as", "copy"))
                    .contains(missing);
            assertThat(Backups.command(node, "restore", "topic", "events", "--as", "copy", "--partial"))
                    .contains(missing);
            assertThat(read(node, new TopicPartition("copy", 0))).containsExactly(0, 1, 2, 6, 7, 8, 9);

            Files.move(dir.resolve("away"), object);

            eventually(
                    () -> assertThat(Backups.command(node, "backup", "status")).endsWith("exit 0"));
            assertThat(Backups.command(node, "restore", "topic", "events", "--as", "whole"))
                    .endsWith("exit 0");
            assertThat(read(node, new TopicPartition("whole", 0))).isEqualTo(numbers(0, 10));
        }
    }

    /**
     * Two producers interleave transactions that cross the bounds of objects. Each object that is then removed or changed
     * must return with its original bytes, and each object of the backup must be replaced.
     */
    @Test
    @Causes({Harm.DAMAGED_REMOTE_OBJECT, Harm.DAMAGED_BACKUP})
    void eachStoreRepairsAnySingleObjectOfTheOther() throws Exception {
        Random random = new Random(SEED);
        try (BrokerFixture node = start(backups().settings());
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings());
            List<Integer> committed = writeTransactions(node, random);
            awaitLocalStart(admin, EVENTS, offset(admin, EVENTS, OffsetSpec.latest()) - 12);
            // A reader meets the damage only of objects whose records have left the node.
            List<Path> objects = objects();
            awaitLocalStart(
                    admin,
                    EVENTS,
                    Long.parseLong(objects.getLast().getFileName().toString().substring(0, 20)));
            backups().awaitPoint();

            for (Path object : some(objects, random)) {
                byte[] original = Files.readAllBytes(object);
                damage(object, random);
                node.restart(); // empties the cache of downloads
                assertThat(read(node, EVENTS, "isolation.level", "read_committed"))
                        .isEqualTo(committed);
                assertThat(object).hasBinaryContent(original);
            }
            for (Path object : some(files("backup", ".*/data/[^./]*"), random)) {
                damage(object, random);
                eventually(() ->
                        assertThat(Backups.command(node, "backup", "verify")).endsWith("exit 0"));
                assertThat(backups().restore(dir.resolve("unused"), "--dry-run"))
                        .doesNotContain("failed", "Missing");
            }
            eventually(
                    () -> assertThat(Backups.command(node, "tiering", "status")).endsWith("exit 0"));
        }
    }

    /** Returns the numbers of the committed records. */
    private static List<Integer> writeTransactions(BrokerFixture node, Random random) throws Exception {
        List<Integer> committed = new ArrayList<>();
        try (KafkaProducer<byte[], byte[]> first = node.producer("transactional.id", "a", "linger.ms", "0");
                KafkaProducer<byte[], byte[]> second = node.producer("transactional.id", "b", "linger.ms", "0")) {
            List<KafkaProducer<byte[], byte[]>> producers = List.of(first, second);
            List<List<Integer>> open = List.of(new ArrayList<>(), new ArrayList<>());
            producers.forEach(KafkaProducer::initTransactions);
            for (int number = 0; number < 24; number++) {
                int index = random.nextInt(2);
                if (open.get(index).isEmpty()) {
                    producers.get(index).beginTransaction();
                }
                producers.get(index).send(Tiers.record(EVENTS, number, null)).get();
                open.get(index).add(number);
                for (int it = 0; it < 2; it++) {
                    if (!open.get(it).isEmpty() && (number == 23 || random.nextInt(5) == 0)) {
                        if (random.nextInt(3) == 0) {
                            producers.get(it).commitTransaction();
                            committed.addAll(open.get(it));
                        } else {
                            producers.get(it).abortTransaction();
                        }
                        open.get(it).clear();
                    }
                }
            }
        }
        write(node, EVENTS, 24, 30);
        committed.addAll(numbers(24, 30));
        return committed.stream().sorted().toList();
    }

    private static List<Path> some(List<Path> all, Random random) {
        List<Path> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, random);
        assertThat(shuffled).isNotEmpty();
        return shuffled.stream().limit(MAX_FAULTS).toList();
    }

    private static void damage(Path file, Random random) throws IOException {
        if (random.nextInt(3) == 0) {
            flipBit(file, random.nextInt((int) Files.size(file)));
        } else {
            Files.delete(file);
        }
    }

    @Test
    @Causes(Harm.DAMAGED_REMOTE_OBJECT)
    void readersLearnThatRecordsAreLost() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings());
            write(node, EVENTS, 0, 10);
            awaitLocalStart(admin, EVENTS, 9);
            Files.delete(objects().get(1));

            assertThatThrownBy(() -> read(node, EVENTS)).hasMessageContaining("corrupt message when fetching offset 3");
            assertThat(Backups.command(node, "consume", "events", "--end"))
                    .contains(
                            "value-2-",
                            "events-0 cannot be read at offset 3",
                            "remote store",
                            "tailrace tiering status")
                    .endsWith("exit 1");
            assertThat(Tiers.send(
                            HttpRequest.newBuilder(URI.create(node.web() + "/v1/topics/events/records?from=earliest"))
                                    .header("accept", "text/event-stream")))
                    .contains("value-2-", "event: gone", "events-0 cannot be read at offset 3", "remote store");
            Vertx vertx = Vertx.vertx();
            try {
                var records = TailraceClient.create(vertx, ClientOptions.of(node.address()))
                        .consumer(new StringDeserializer(), new StringDeserializer())
                        .readToEnd("events", Start.earliest());
                assertThatThrownBy(() -> records.collect().last().await().atMost(Tiers.TIMEOUT))
                        .hasMessageContainingAll("events-0 cannot be read at offset 3", "remote store");
            } finally {
                vertx.close().await();
            }
            assertThat(Backups.command(node, "tiering", "status")).contains("offsets 3 to 5 cannot be read");
        }
    }

    @Test
    @Causes(Harm.CORRUPT_LOG)
    void theBackupReportsACorruptLocalBatch() throws Exception {
        try (BrokerFixture node = start()) {
            node.topic("events", 1, topicSettings("remote.storage.enable", "false", "local.retention.bytes", "-2"));
            write(node, EVENTS, 0, 10);
        }
        flipBit(dir.resolve("data/events-0/%020d.log".formatted(3)), 1_500);

        try (BrokerFixture node = start(backups().settings())) {
            eventually(() -> assertThat(Tiers.get(node, "readyz")).contains("corrupt"));
        }
    }

    @Test
    @Causes(Harm.REMOVED_SEGMENTS)
    void aSegmentThatIsMissingInTheMiddleIsNeverSkipped() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings("local.retention.bytes", "-2"));
            write(node, EVENTS, 0, 7);
            eventually(() ->
                    assertThat(offset(admin, EVENTS, OffsetSpec.latestTiered())).isEqualTo(5));
            configure(admin, EVENTS, "remote.log.copy.disable", "true");
            write(node, EVENTS, 7, 19);
        }
        for (int base : List.of(3, 9)) {
            Files.delete(dir.resolve("data/events-0/%020d.log".formatted(base)));
        }
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            configure(admin, EVENTS, "remote.log.copy.disable", "false");

            eventually(() -> assertThat(Backups.command(node, "tiering", "status"))
                    .contains("events-0: offsets 9 to 11 are neither in the remote store nor in the leader's log"));
            assertThat(Backups.command(node, "consume", "events", "--end"))
                    .contains("value-3-", "value-8-", "cannot be read at offset 9")
                    .doesNotContain("value-12-");
        }
    }

    @Test
    @Causes(Harm.CORRUPT_LOG)
    void aLostTransactionIndexStopsUploadsUntilItIsRebuilt() throws Exception {
        try (BrokerFixture node = start();
                KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", "a")) {
            node.topic("events", 1, topicSettings("local.retention.bytes", "-2", "remote.log.copy.disable", "true"));
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(Tiers.record(EVENTS, 0, null)).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(Tiers.record(EVENTS, 1, null)).get(); // waits for the marker of the first transaction
            producer.commitTransaction();
            write(node, EVENTS, 2, 7);
        }
        Files.delete(files("data/events-0", ".*txnindex").getFirst());
        // The files of an earlier release have no checksum, so only the upload can notice the loss.
        Files.delete(files("data/events-0", ".*txncrc").getFirst());
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            configure(admin, EVENTS, "remote.log.copy.disable", "false", "local.retention.bytes", "1");
            eventually(() -> assertThat(Backups.command(node, "tiering", "status"))
                    .contains("the transaction index is corrupt"));
        }
        for (Path snapshot : files("data/events-0", ".*snapshot")) {
            Files.delete(snapshot);
        }
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            awaitLocalStart(admin, EVENTS, 3);
            assertThat(read(node, EVENTS, "isolation.level", "read_committed")).isEqualTo(numbers(1, 7));
        }
    }

    /** The backup has a long interval, so uploads and the local retention are faster than it. */
    @Test
    void theBackupDownloadsNothingFromTheRemoteStore() throws Exception {
        int records = 8_000;
        try (SlowBucket bucket = new SlowBucket()) {
            String[] store = bucket.settings().entrySet().stream()
                    .flatMap(it -> Stream.of(it.getKey(), it.getValue()))
                    .toArray(String[]::new);
            String[] settings = Stream.concat(
                            Stream.of(store), Stream.of(backups().settings("backup.interval.ms", "15000")))
                    .toArray(String[]::new);
            try (BrokerFixture node = start(settings);
                    Admin admin = node.admin();
                    KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false")) {
                node.topic("events", 1, topicSettings(TopicSettings.INTERNAL_SEGMENT_BYTES, "262144"));
                for (int number = 0; number < records; number++) {
                    var unused = producer.send(Tiers.record(EVENTS, number, null));
                }
                producer.flush();
                awaitLocalStart(admin, EVENTS, records - 300);
                eventually(() ->
                        assertThat(Backups.command(node, "backup", "status")).containsPattern(" 8\\d{6} bytes"));

                double ratio = bucket.downloadedBytes.get() / (records * 1_000.0);
                System.out.printf("downloaded bytes for each written byte: %.3f%n", ratio);
                assertThat(ratio).isBetween(0.9, 1.1);
            }
        }
    }

    /** Returns the remote objects in offset order. */
    private List<Path> objects() throws IOException {
        return files("store", ".*/\\d{20}-[^./]*");
    }

    private List<Path> files(String folder, String pattern) throws IOException {
        return Stores.files(dir.resolve(folder)).stream()
                .filter(it -> it.toString().matches(pattern))
                .toList();
    }

    private static void flipBit(Path file, int position) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[position] ^= 1;
        Files.write(file, bytes);
    }
}
