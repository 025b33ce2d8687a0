// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.tiering.Stores.tiering;
import static io.tailrace.broker.tiering.Tiers.awaitLocalStart;
import static io.tailrace.broker.tiering.Tiers.eventually;
import static io.tailrace.broker.tiering.Tiers.numbers;
import static io.tailrace.broker.tiering.Tiers.read;
import static io.tailrace.broker.tiering.Tiers.topicSettings;
import static io.tailrace.broker.tiering.Tiers.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.Harm;
import io.tailrace.broker.backups.Backups;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two nodes change their secrets, and take a topic back from the store. Three records fill a segment. */
@Tag("cluster")
final class StoreChangesIT {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);
    private static final String OLD = "the secret of the tests";
    private static final String NEW = "a new secret, with a comma";

    @TempDir
    private Path dir;

    private final BrokerFixture[] nodes = new BrokerFixture[2];
    private final List<String> addresses =
            Stream.generate(() -> "127.0.0.1:" + FreePorts.inARow(3)).limit(2).toList();
    private final List<Integer> ports = Stream.generate(FreePorts::one).limit(2).toList();

    @AfterEach
    void stopNodes() {
        together(this::stop);
    }

    @Test
    void aRollingRestartEncryptsTheStoreAndChangesTheSecretOfTheBackup() throws Exception {
        Backups backups = new Backups(dir.resolve("backup"));
        String[] old = backups.settings("backup.interval.ms", "300");
        String[] changing = backups.settings(
                "backup.interval.ms", "300",
                "backup.secret", NEW,
                "backup.previous.secrets", OLD,
                "remote.storage.secret", NEW,
                "remote.storage.previous.secrets", "none");
        together(id -> start(id, old));
        try (Admin admin = nodes[0].admin()) {
            create(admin, List.of(1, 2));
            write(nodes[0], EVENTS, 0, 13);
            awaitLocalStart(admin, EVENTS, 12);
            backups.awaitPoint();
            String firstBackup = Stores.folders(backups.place()).getFirst();

            int first = controller(admin);
            int second = 3 - first;
            restart(first, changing);
            // Only a controller with the new secret reports the wait, and any election may choose the other node.
            String waiting = "when the nodes [" + second + "] run";
            while (!awaitStatusOf(admin, first, waiting)) {
                restart(second, old);
            }
            write(nodes[0], EVENTS, 13, 19);
            awaitLocalStart(admin, EVENTS, 18);
            backups.awaitPoint();
            assertThat(Stores.folders(backups.place())).containsExactly(firstBackup);
            assertThat(plainObjects()).hasSize(6);
            assertThat(read(nodes[0], EVENTS)).isEqualTo(numbers(0, 19));

            restart(second, changing);
            eventually(() -> assertThat(tiering(nodes[0], "status"))
                    .contains("no object needs remote.storage.previous.secrets"));
            assertThat(plainObjects()).isEmpty();
            eventually(() -> assertThat(Backups.command(nodes[0], "backup", "status"))
                    .contains("need a previous secret. They are in the folder " + firstBackup));
            backups.awaitPoint();
            assertThat(Backups.command(nodes[0], "restore", "topic", "events", "--as", "old", "--backup", firstBackup))
                    .endsWith("exit 0");
            assertThat(read(nodes[0], new TopicPartition("old", 0))).isEqualTo(numbers(0, 19));
            assertThat(backups.restore(
                            dir.resolve("unused"),
                            "--list",
                            "-o",
                            "backup.secret=" + NEW,
                            "-o",
                            "backup.previous.secrets=" + OLD))
                    .doesNotContain("another backup.secret", "no complete point", "failed");
            Stores.awaitDescribed(nodes[0], EVENTS, 18);
        }
        together(this::stop);

        String[] settings = {"remote.storage.to", store().toString(), "remote.storage.secret", NEW};
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("successor"), settings)) {
            assertThat(tiering(node, "attach", "events")).endsWith("exit 0");
            assertThat(read(node, EVENTS)).isEqualTo(numbers(0, 18));
        }
    }

    @Test
    @Causes(Harm.DAMAGED_REMOTE_OBJECT)
    void aTopicReturnsToAllReplicasBeforeItsObjectsAreDeleted() throws Exception {
        together(id -> start(id));
        try (Admin admin = nodes[0].admin()) {
            create(admin, List.of(1));
            List<Integer> committed = writeTransactions();
            awaitLocalStart(admin, EVENTS, 18);
            admin.deleteRecords(Map.of(EVENTS, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            committed.removeFirst();
            move(admin, 1, 2); // the new replica begins within the aborted transaction, or after it
            Path lost = plainObjects().get(1);
            Files.move(lost, dir.resolve("away"));

            assertThat(tiering(nodes[0], "recall", "events")).endsWith("exit 0");
            eventually(() -> assertThat(tiering(nodes[0], "status"))
                    .contains("node 1: the recall of events-0 is paused", "node 2: the recall of events-0 is paused")
                    .contains(lost.getFileName() + " is missing", "bytes left to download", "stays tiered")
                    .endsWith("exit 1"));

            restart(2, "log.dir.min.free.bytes", "" + Files.getFileStore(dir).getUsableSpace() / 2);
            Files.move(dir.resolve("away"), lost);
            eventually(() -> assertThat(tiering(nodes[0], "status"))
                    .containsPattern("node 2: the recall of events-0 is paused: .* needs about")
                    .contains("until the nodes [2] have"));
            assertThat(lost).exists();

            restart(2);
            ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "events");
            eventually(() -> {
                var config = admin.describeConfigs(List.of(topic)).all().get().get(topic);
                assertThat(config.get("remote.storage.enable").value()).isEqualTo("false");
                assertThat(config.get("remote.log.recall")).isNull();
                assertThat(plainObjects()).isEmpty();
            });
            assertThat(read(nodes[0], EVENTS, "isolation.level", "read_committed"))
                    .isEqualTo(committed);
            move(admin, 2);
            assertThat(read(nodes[1], EVENTS, "isolation.level", "read_committed"))
                    .isEqualTo(committed);
            assertThat(read(nodes[1], EVENTS)).isEqualTo(numbers(1, 22));
            assertThat(tiering(nodes[0], "recall", "events")).contains("is not tiered", "exit 1");
        }
    }

    /** A follower must learn the leader's last start, although it waits in its fetch session and no record arrives. */
    @Test
    void theRecallOfAnIdleTopicEnds() throws Exception {
        together(id -> start(id));
        try (Admin admin = nodes[0].admin()) {
            NewTopic topic = new NewTopic("events", 8, (short) 2).configs(Tiers.map(topicSettings()));
            eventually(() -> createTopics(admin, topic));
            List<TopicPartition> partitions = IntStream.range(0, 8)
                    .mapToObj(it -> new TopicPartition("events", it))
                    .toList();
            for (TopicPartition partition : partitions) {
                write(nodes[0], partition, 0, 20);
            }
            for (TopicPartition partition : partitions) {
                awaitLocalStart(admin, partition, 12);
            }

            assertThat(tiering(nodes[0], "recall", "events")).endsWith("exit 0");

            eventually(() -> assertThat(plainObjects()).isEmpty());
            assertThat(read(nodes[0], EVENTS)).isEqualTo(numbers(0, 20));
        }
    }

    /** Writes the numbers up to 22, of which 3 to 18 are aborted. Returns the others. */
    private List<Integer> writeTransactions() throws Exception {
        write(nodes[0], EVENTS, 0, 3);
        try (KafkaProducer<byte[], byte[]> producer = nodes[0].producer("transactional.id", "t", "linger.ms", "0")) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int number = 3; number < 19; number++) {
                producer.send(Tiers.record(EVENTS, number, null)).get();
            }
            producer.abortTransaction();
            producer.beginTransaction();
            for (int number = 19; number < 22; number++) {
                producer.send(Tiers.record(EVENTS, number, null)).get();
            }
            producer.commitTransaction();
        }
        return new ArrayList<>(List.of(0, 1, 2, 19, 20, 21));
    }

    private static int controller(Admin admin) {
        AtomicInteger leader = new AtomicInteger();
        eventually(() -> {
            leader.set(admin.describeMetadataQuorum().quorumInfo().get().leaderId());
            assertThat(leader).hasPositiveValue();
        });
        return leader.get();
    }

    /** Waits until the status has a text. Returns false once another node is the controller. */
    private boolean awaitStatusOf(Admin admin, int controller, String text) {
        AtomicBoolean isController = new AtomicBoolean();
        eventually(() -> {
            isController.set(controller(admin) == controller);
            if (isController.get()) {
                assertThat(tiering(nodes[0], "status")).contains(text);
            }
        });
        return isController.get();
    }

    private Path store() {
        return dir.resolve("store");
    }

    private List<Path> plainObjects() throws IOException {
        List<Path> plain = new ArrayList<>();
        for (Path file : Stores.files(store())) {
            try {
                if (!file.toString().endsWith(".tmp")
                        && Files.readString(file, StandardCharsets.ISO_8859_1).contains("value-")) {
                    plain.add(file);
                }
            } catch (NoSuchFileException deleted) {
                // The nodes replace descriptions and notes at any time.
            }
        }
        return plain;
    }

    private static void create(Admin admin, List<Integer> replicas) {
        NewTopic topic = new NewTopic("events", Map.of(0, replicas))
                .configs(Tiers.map(topicSettings("min.insync.replicas", "1")));
        eventually(() -> createTopics(admin, topic)); // a new controller must hear of all nodes
    }

    private static void move(Admin admin, Integer... replicas) throws Exception {
        admin.alterPartitionReassignments(Map.of(EVENTS, Optional.of(new NewPartitionReassignment(List.of(replicas)))))
                .all()
                .get();
        eventually(() -> assertThat(ClusterProcesses.describe(admin, "events")
                        .partitions()
                        .getFirst()
                        .isr())
                .extracting(it -> it.id())
                .containsExactlyInAnyOrder(replicas));
    }

    private void start(int id, String... more) {
        String[] settings = new Tiers(dir)
                .settings(
                        "remote.storage.to", store().toString(),
                        "node.id", Integer.toString(id),
                        "listeners", "PLAINTEXT://127.0.0.1:" + ports.get(id - 1),
                        "cluster.listener", addresses.get(id - 1),
                        "cluster.secret", OLD,
                        "controller.quorum.bootstrap.servers", String.join(",", addresses),
                        "controlled.shutdown.wait.ms", "0");
        nodes[id - 1] = BrokerFixture.start(
                dir.resolve("node" + id),
                Stream.concat(Stream.of(settings), Stream.of(more)).toArray(String[]::new));
    }

    private void stop(int id) {
        if (nodes[id - 1] != null) {
            nodes[id - 1].close();
            nodes[id - 1] = null;
        }
    }

    private void restart(int id, String... settings) {
        stop(id);
        start(id, settings);
    }

    private static void together(IntConsumer step) {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            IntStream.of(1, 2)
                    .mapToObj(id -> CompletableFuture.runAsync(() -> step.accept(id), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
