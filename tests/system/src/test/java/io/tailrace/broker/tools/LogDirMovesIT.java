// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.LogDirNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica moves to the other log directory of its node, as Apache Kafka's tools ask for it. */
@Tag("cluster")
class LogDirMovesIT {

    private static final TopicPartition MOVED = new TopicPartition("moved", 0);
    private static final int RECORD_BYTES = 20_000;
    private static final int PARTITIONS = 5;

    @TempDir
    Path dir;

    private final AtomicInteger acknowledged = new AtomicInteger();
    private int sent;

    @Test
    void aReplicaMovesWhileItIsWrittenToAndItsNodeIsKilled() throws Exception {
        int port = FreePorts.one();
        Path one = dir.resolve("one");
        Path two = dir.resolve("two");
        String[] settings = {"log.dirs", one + "," + two, "log.segment.bytes", "1048576", "num.partitions", "5"};
        NodeProcess node = NodeProcess.launch(one, port, settings);
        try (KafkaTools tools = KafkaTools.start(Golden.REPOSITORY.resolve("verticles/target/kafka-tools"));
                KafkaProducer<byte[], byte[]> producer = producer(port)) {
            send(producer, 200);
            for (int partition = 1; partition < PARTITIONS; partition++) {
                for (int i = 0; i < 100; i++) { // less than a MiB moves at once
                    var unused = producer.send(new ProducerRecord<>("moved", partition, null, new byte[RECORD_BYTES]));
                }
            }
            producer.flush();
            boolean isInOne = Files.exists(one.resolve("moved-0"));
            Path target = isInOne ? two : one;
            Path plan = Files.writeString(dir.resolve("plan.json"), toTheOther(one, two));
            String[] file = {"--bootstrap-server", node.address(), "--reassignment-json-file", plan.toString()};

            assertThat(ok(
                            tools,
                            "kafka-reassign-partitions",
                            NodeWithTools.with(file, "--execute", "--replica-alter-log-dirs-throttle", "10000")))
                    .anyMatch(line -> line.startsWith(
                            "Successfully started moving log directory to " + target + " for replica moved-0"));
            assertThat(logDirs(tools, node)).contains("\"isFuture\":true");
            assertThat(ok(tools, "kafka-reassign-partitions", NodeWithTools.with(file, "--verify")))
                    .containsAll(eachPartition("Reassignment of replica moved-%d-1 is still in progress."));

            Path gone = deleteTopic(port, one, two);
            node.kill();
            Files.move(gone, one.resolve("gone-0")); // as if the process had ended before it renamed the directory
            node = NodeProcess.launch(one, port, settings);
            assertThat(ok(tools, "kafka-reassign-partitions", NodeWithTools.with(file, "--verify")))
                    .containsAll(eachPartition("Reassignment of replica moved-%d-1 is still in progress."));
            send(producer, 50);
            producer.flush();
            assertThat(ok(
                            tools,
                            "kafka-configs",
                            "--bootstrap-server",
                            node.address(),
                            "--alter",
                            "--entity-type",
                            "brokers",
                            "--entity-name",
                            "1",
                            "--delete-config",
                            "replica.alter.log.dirs.io.max.bytes.per.second"))
                    .isNotEmpty();
            while (logDirs(tools, node).contains("\"isFuture\":true")) {
                send(producer, 1);
                TimeUnit.MILLISECONDS.sleep(20);
            }
            send(producer, 50);
            producer.flush();

            assertThat(ok(tools, "kafka-reassign-partitions", NodeWithTools.with(file, "--verify")))
                    .containsAll(eachPartition("Reassignment of replica moved-%d-1 completed successfully."));
            assertThat(one.resolve("gone-0")).as("of a deleted topic").doesNotExist();
            assertThat(target.resolve("moved-0")).exists();
            assertThat((isInOne ? one : two).resolve("moved-0")).doesNotExist();
            node.close();
            node = NodeProcess.launch(one, port, settings);
            assertThat(acknowledged).hasValue(sent);
            assertThat(read(port)).isEqualTo(numbers(sent));
        } finally {
            node.close();
        }
    }

    /** Returns the directory that waits for its removal. */
    private static Path deleteTopic(int port, Path one, Path two) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port));
                KafkaProducer<byte[], byte[]> producer = producer(port)) {
            producer.send(new ProducerRecord<>("gone", 0, null, new byte[10])).get();
            admin.deleteTopics(List.of("gone")).all().get(60, TimeUnit.SECONDS);
            admin.describeLogDirs(List.of(1)).allDescriptions().get(60, TimeUnit.SECONDS); // every shard knows of it
        }
        for (Path home : List.of(one, two)) {
            try (var renamed = Files.newDirectoryStream(home, "gone-0.*-delete")) {
                for (Path found : renamed) {
                    return found;
                }
            }
        }
        throw new AssertionError("the log was not deleted");
    }

    /** A plan that moves every partition to the directory in which it is not. */
    private static String toTheOther(Path one, Path two) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition ->
                        "{\"topic\": \"moved\", \"partition\": %d, \"replicas\": [1], \"log_dirs\": [\"%s\"]}"
                                .formatted(partition, Files.exists(one.resolve("moved-" + partition)) ? two : one))
                .collect(Collectors.joining(", ", "{\"version\": 1, \"partitions\": [", "]}"));
    }

    private static List<String> eachPartition(String line) {
        return IntStream.range(0, PARTITIONS).mapToObj(line::formatted).toList();
    }

    @Test
    void aPartitionThatWasNeverWrittenToIsMadeWhereItIsWanted() throws Exception {
        Path one = dir.resolve("one");
        Path two = dir.resolve("two");
        try (BrokerFixture node = BrokerFixture.start(dir, "log.dirs", one + "," + two);
                Admin admin = node.admin()) {
            node.topic("quiet", 4);
            for (int partition = 0; partition < 4; partition++) {
                TopicPartitionReplica replica = new TopicPartitionReplica("quiet", partition, 1);
                assertThat(refusal(admin, replica, dir)).isInstanceOf(LogDirNotFoundException.class);
                admin.alterReplicaLogDirs(Map.of(replica, two.toString())).all().get(60, TimeUnit.SECONDS);
                assertThat(two.resolve("quiet-" + partition)).exists();
            }
            assertThat(refusal(admin, new TopicPartitionReplica("nobody", 0, 1), two))
                    .isInstanceOf(UnknownTopicOrPartitionException.class);
        }
    }

    private static Throwable refusal(Admin admin, TopicPartitionReplica replica, Path directory) {
        return assertThatThrownBy(() -> admin.alterReplicaLogDirs(Map.of(replica, directory.toString()))
                        .all()
                        .get(60, TimeUnit.SECONDS))
                .actual()
                .getCause();
    }

    private static List<String> ok(KafkaTools tools, String tool, String... args) {
        return NodeWithTools.ended(0, tools.run(tool, args));
    }

    private static String logDirs(KafkaTools tools, NodeProcess node) {
        return String.join(
                "\n",
                ok(
                        tools,
                        "kafka-log-dirs",
                        "--bootstrap-server",
                        node.address(),
                        "--describe",
                        "--topic-list",
                        "moved"));
    }

    private void send(KafkaProducer<byte[], byte[]> producer, int count) {
        for (int i = 0; i < count; i++) {
            byte[] value = new byte[RECORD_BYTES];
            byte[] number = String.valueOf(sent++).getBytes(UTF_8);
            System.arraycopy(number, 0, value, 0, number.length);
            var unused = producer.send(new ProducerRecord<>("moved", 0, null, value), (metadata, failure) -> {
                if (failure == null) {
                    acknowledged.incrementAndGet();
                }
            });
        }
    }

    private static List<String> numbers(int count) {
        List<String> numbers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            numbers.add(String.valueOf(i));
        }
        return numbers;
    }

    private static List<String> read(int port) {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", "127.0.0.1:" + port),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(List.of(MOVED));
            consumer.seekToBeginning(List.of(MOVED));
            return StockClients.readAll(consumer).stream()
                    .map(record -> new String(record.value(), UTF_8).trim())
                    .toList();
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(int port) {
        return StockClients.at("127.0.0.1:" + port)
                .producer(
                        "delivery.timeout.ms",
                        "180000",
                        "request.timeout.ms",
                        "10000",
                        "max.block.ms",
                        "120000",
                        "reconnect.backoff.max.ms",
                        "500");
    }
}
