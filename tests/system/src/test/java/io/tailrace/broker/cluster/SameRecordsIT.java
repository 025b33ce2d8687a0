// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.cli.CommandLine;
import io.tailrace.support.FreePorts;
import io.tailrace.support.LogLines;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes in this process, each in its own rack. Only nodes 1 and 2 have the listener EXTRA. */
@Tag("cluster")
@Timeout(600)
final class SameRecordsIT {
    private static final String SECRET_VALUE = "personal data";

    @TempDir
    private static Path dir;

    private static final BrokerFixture[] NODES = new BrokerFixture[3];
    private static final List<String> ADDRESSES =
            Stream.generate(() -> "127.0.0.1:" + FreePorts.inARow(3)).limit(3).toList();
    private static final List<Integer> PORTS =
            Stream.generate(FreePorts::one).limit(5).toList();
    private static Admin admin;

    @BeforeAll
    static void connect() {
        admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + PORTS.getFirst()));
    }

    @BeforeEach
    void startStoppedNodes() {
        together(SameRecordsIT::start, 1, 2, 3);
        eventually(() -> assertThat(admin.describeCluster().nodes().get()).hasSize(3));
    }

    @AfterAll
    static void stopNodes() {
        admin.close();
        together(SameRecordsIT::stop, 1, 2, 3);
    }

    @Test
    void aKeyThatWasDeletedWhileANodeWasAwayDoesNotReturn() throws Exception {
        deleteWhileNode3IsAway("deleted");

        start(3);

        awaitInSync("deleted");
        assertThat(hasValue(3, "deleted")).isFalse();
        assertThat(verify("deleted")).startsWith("0: no replica differs in 1 partition");
    }

    @Test
    void aReplicaThatHasMissedNoDeletionKeepsItsLog() throws Exception {
        create("spared", Map.of("cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0"));
        try (LogLines log = new LogLines("io.tailrace.broker.partitions.Followers").withInfo();
                KafkaProducer<String, String> producer = NODES[0].textProducer()) {
            producer.send(new ProducerRecord<>("spared", "erased", SECRET_VALUE))
                    .get();
            eventually(() -> assertThat(hasValue(3, "spared")).isTrue());
            stop(3);
            producer.send(new ProducerRecord<>("spared", "erased", null)).get();
            producer.send(new ProducerRecord<>("spared", "other", "replaced")).get();
            eventually(() -> {
                producer.send(new ProducerRecord<>("spared", "other", "value")).get();
                assertThat(has(1, "spared", "replaced")).isFalse();
            });

            start(3);

            awaitInSync("spared");
            assertThat(log.messages())
                    .noneMatch(it -> it.startsWith("spared-0") && it.contains("copying the log again"));
        }
    }

    @Test
    void aCommandRepairsAWrongLeaderInPlace() throws Exception {
        TopicPartition partition = new TopicPartition("misled", 0);
        deleteWhileNode3IsAway("misled");
        setPolicy("misled", "delete");
        start(3);
        awaitInSync("misled");
        setPolicy("misled", "compact");
        admin.alterPartitionReassignments(
                        Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(3, 1, 2)))))
                .all()
                .get();
        eventually(() -> {
            admin.electLeaders(ElectionType.PREFERRED, Set.of(partition))
                    .partitions()
                    .get();
            assertThat(ClusterProcesses.describe(admin, "misled")
                            .partitions()
                            .getFirst()
                            .leader()
                            .id())
                    .isEqualTo(3);
        });

        try (LogLines log = new LogLines("io.tailrace.broker.partitions.HostedPartitions")) {
            expectRepair("misled");
            eventually(() -> assertThat(verify("misled", "--repair")).startsWith("0: "));

            assertThat(log.messages()).anyMatch(it -> it.startsWith("misled-0: deleting the log: it is corrupt"));
        }
        assertThat(hasValue(3, "misled")).isFalse();
        eventually(() -> assertThat(ClusterProcesses.describe(admin, "misled")
                        .partitions()
                        .getFirst()
                        .replicas())
                .extracting(it -> it.id())
                .containsExactly(3, 1, 2));
    }

    /** A follower takes no care about gaps in a topic that is not compacted, as earlier releases did in every topic. */
    @Test
    void aCommandFindsAndRepairsAReplicaThatHasMissedADeletion() throws Exception {
        deleteWhileNode3IsAway("differs");
        setPolicy("differs", "delete");
        start(3);
        awaitInSync("differs");
        setPolicy("differs", "compact");
        assertThat(hasValue(3, "differs")).isTrue();

        assertThat(verify("differs")).startsWith("1: ").containsPattern("differs +0 +3 +has missed .* offset 0");
        set(ConfigResource.Type.TOPIC, "differs", "min.insync.replicas", "3");
        eventually(() -> assertThat(TypedLine.run(NODES[0].address(), new byte[0], "topics", "config", "differs")
                        .lines())
                .anyMatch(it -> it.matches(".*min.insync.replicas\\W+3.*")));
        try (LogLines log = new LogLines("io.tailrace.broker.partitions.HostedPartitions")) {
            expectRepair("differs");
            assertThat(verify("differs", "--repair")).startsWith("0: ").contains("is copied again");

            assertThat(log.messages())
                    .as("a repair in place would stop writes")
                    .noneMatch(it -> it.startsWith("differs-0: deleting the log: it is corrupt"));
        }

        awaitInSync("differs");
        assertThat(hasValue(3, "differs")).isFalse();
        eventually(() -> assertThat(verify()).startsWith("0: no replica differs"));
    }

    @Test
    void committedRecordsAreReadableAfterARestartWithTooFewReplicas() throws Exception {
        TopicPartition partition = create("full", Map.of("min.insync.replicas", "3"));
        write("full", 100, 10);

        together(SameRecordsIT::stop, 1, 2, 3);
        together(SameRecordsIT::start, 1, 2);

        try (KafkaConsumer<byte[], byte[]> consumer = NODES[0].consumer(partition)) {
            assertThat(BrokerFixture.poll(consumer, 100)).hasSize(100);
            assertThat(consumer.endOffsets(List.of(partition))).containsEntry(partition, 100L);
        }
    }

    /** Node 3 has a lower retention, so a consumer that is sent there may not find its offset. */
    @Test
    void aConsumerWithARackGetsAllRetainedRecords() throws Exception {
        TopicPartition partition = create("retained", Map.of("segment.bytes", "1048576"));
        write("retained", 40, 100_000);
        Path first = dir.resolve("node3").resolve("retained-0").resolve("0".repeat(20) + ".log");
        throttleCopies("retained", "1");
        stop(3);
        write("retained", 40, 100_000);
        start(3);
        eventually(() -> assertThat(first).doesNotExist());
        throttleCopies("retained", "1000000000");
        awaitInSync("retained");

        try (KafkaConsumer<byte[], byte[]> consumer =
                NODES[0].consumer(partition, "client.rack", "rack3", "auto.offset.reset", "none")) {
            consumer.seek(partition, 0);
            assertThat(BrokerFixture.poll(consumer, 80)).hasSize(80);
        }
    }

    @Test
    void aConsumerIsNotSentToANodeWithoutItsListener() throws Exception {
        TopicPartition partition = create("extra", Map.of());
        write("extra", 3, 10);

        try (KafkaConsumer<byte[], byte[]> consumer =
                NODES[0].consumer(partition, "client.rack", "rack3", "bootstrap.servers", NODES[0].address("EXTRA"))) {
            assertThat(BrokerFixture.poll(consumer, 3)).hasSize(3);
        }
    }

    private static void deleteWhileNode3IsAway(String topic) throws Exception {
        create(
                topic,
                Map.of(
                        "cleanup.policy", "compact",
                        "delete.retention.ms", "0",
                        "segment.ms", "1",
                        "min.cleanable.dirty.ratio", "0"));
        try (KafkaProducer<String, String> producer = NODES[0].textProducer()) {
            producer.send(new ProducerRecord<>(topic, "erased", SECRET_VALUE)).get();
            eventually(() -> assertThat(hasValue(3, topic)).isTrue());
            stop(3);
            producer.send(new ProducerRecord<>(topic, "erased", null)).get();
            eventually(() -> {
                producer.send(new ProducerRecord<>(topic, "other", "value")).get();
                assertThat(has(1, topic, "erased")).as("the tombstone").isFalse();
            });
        }
    }

    private static boolean hasValue(int node, String topic) throws IOException {
        return has(node, topic, SECRET_VALUE);
    }

    private static boolean has(int node, String topic, String text) throws IOException {
        try (Stream<Path> files = Files.list(dir.resolve("node" + node).resolve(topic + "-0"))) {
            for (Path file : files.filter(it -> it.toString().endsWith(".log")).toList()) {
                try {
                    if (new String(Files.readAllBytes(file), UTF_8).contains(text)) {
                        return true;
                    }
                } catch (NoSuchFileException replacedByTheCleaner) {
                    return has(node, topic, text);
                }
            }
            return false;
        }
    }

    /** Returns the exit code and the output. */
    private static String verify(String... arguments) {
        List<String> words = new ArrayList<>(List.of("topics", "verify-replicas", "--server", NODES[0].address()));
        words.addAll(List.of(arguments));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        int code = new CommandLine(Map.of(), () -> "", InputStream.nullInputStream(), out, out)
                .run(words.toArray(String[]::new))
                .orElseThrow();
        return code + ": " + printed.toString(UTF_8);
    }

    private static void setPolicy(String topic, String policy) throws Exception {
        set(ConfigResource.Type.TOPIC, topic, "cleanup.policy", policy);
    }

    /** A low rate keeps a returning follower out of the ISR, where it applies its own retention. */
    private static void throttleCopies(String topic, String bytesPerSecond) throws Exception {
        set(ConfigResource.Type.TOPIC, topic, "leader.replication.throttled.replicas", "*");
        set(ConfigResource.Type.BROKER, "", "leader.replication.throttled.rate", bytesPerSecond);
    }

    private static void set(ConfigResource.Type type, String name, String key, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(change)))
                .all()
                .get();
    }

    private static TopicPartition create(String topic, Map<String, String> configs) throws Exception {
        createTopics(admin, new NewTopic(topic, Map.of(0, List.of(1, 2, 3))).configs(new HashMap<>(configs)));
        return new TopicPartition(topic, 0);
    }

    private static void write(String topic, int records, int bytes) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = NODES[0].producer()) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>(topic, new byte[bytes])).get();
            }
        }
    }

    /** A repair marks the replicas that differ as corrupt. */
    private static void expectRepair(String topic) {
        Stream.of(NODES).filter(Objects::nonNull).forEach(node -> node.expectError(topic + "-0: the log is corrupt"));
    }

    private static void awaitInSync(String topic) {
        eventually(() -> assertThat(ClusterProcesses.describe(admin, topic).partitions())
                .allMatch(it -> it.isr().size() == 3));
    }

    private static void together(IntConsumer action, int... ids) {
        IntStream.of(ids)
                .mapToObj(id -> CompletableFuture.runAsync(() -> action.accept(id), Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static void stop(int id) {
        if (NODES[id - 1] != null) {
            BrokerFixture node = NODES[id - 1];
            NODES[id - 1] = null;
            node.close();
        }
    }

    private static void start(int id) {
        if (NODES[id - 1] != null) {
            return;
        }
        String extra = id == 3 ? "" : ",EXTRA://127.0.0.1:" + PORTS.get(id + 2);
        Map<String, String> settings = new HashMap<>();
        settings.put("node.id", Integer.toString(id));
        settings.put("broker.rack", "rack" + id);
        settings.put("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
        settings.put("listeners", "PLAINTEXT://127.0.0.1:" + PORTS.get(id - 1) + extra);
        settings.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT");
        settings.put("cluster.listener", ADDRESSES.get(id - 1));
        settings.put("cluster.secret", "the-secret-of-a-test-cluster");
        settings.put("controller.quorum.bootstrap.servers", String.join(",", ADDRESSES));
        settings.put("log.cleaner.backoff.ms", "100");
        settings.put("log.retention.check.interval.ms", "100");
        settings.put("log.retention.bytes", id == 3 ? "1048576" : "-1");
        NODES[id - 1] = BrokerFixture.start(
                dir.resolve("node" + id),
                settings.entrySet().stream()
                        .flatMap(it -> Stream.of(it.getKey(), it.getValue()))
                        .toArray(String[]::new));
    }
}
