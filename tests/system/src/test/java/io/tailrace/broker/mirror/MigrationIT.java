// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.ecosystem.ConnectWorker;
import io.tailrace.support.Cable;
import io.tailrace.support.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates from three brokers of Apache Kafka while a producer, Kafka Streams with exactly-once processing, and two workers of Kafka Connect
 * run. They keep their addresses, and are not restarted for the switch. Run it with {@code -Pkafka-peer,ecosystem}.
 */
@Tag("kafka-peer")
@Timeout(1200)
final class MigrationIT {

    private static final int PARTITIONS = 3;
    private static final int RECORDS_PER_PHASE = 200;
    private static final long WRITE_PAUSE_NS = 20_000_000;

    @TempDir
    Path dir;

    private volatile boolean writes = true;
    private volatile int sent;

    @Test
    void streamsAndConnectLoseNothing() throws Exception {
        assumeTrue(Files.isDirectory(KafkaCluster.JARS.resolveSibling("ecosystem")), "Connect needs -Pecosystem too");
        Path input = Files.createFile(dir.resolve("input.txt"));
        Path output = Files.createFile(dir.resolve("output.txt"));
        try (Cable first = new Cable();
                Cable second = new Cable();
                Cable third = new Cable();
                KafkaCluster kafka = new KafkaCluster(dir.resolve("kafka"), 3);
                BrokerFixture node = BrokerFixture.start(
                        dir.resolve("node"),
                        "offsets.topic.num.partitions",
                        "3",
                        "transaction.state.log.num.partitions",
                        "3");
                MirrorClients source = new MirrorClients(kafka.bootstrap());
                MirrorClients target = new MirrorClients(node.address())) {
            List<Cable> old = List.of(first, second, third);
            kafka.start(id -> List.of(
                    "advertised.listeners=PLAINTEXT://" + kafka.address(id) + ",CLIENTS://"
                            + old.get(id - 1).address(),
                    "default.replication.factor=3",
                    "broker.session.timeout.ms=60000"));
            IntStream.range(0, 3).forEach(i -> old.get(i).leadTo(kafka.clientsPort(i + 1)));
            eventually(() ->
                    assertThat(source.admin.describeCluster().nodes().get()).hasSize(3));
            source.admin
                    .createTopics(Stream.of("load", "load-counts", "lines")
                            .map(name -> new NewTopic(name, PARTITIONS, (short) 3))
                            .toList())
                    .all()
                    .get();

            try (ClientProgram streams = ClientProgram.streams(dir);
                    ConnectWorker worker = ConnectWorker.start(dir.resolve("worker1"), first.address());
                    ConnectWorker other = ConnectWorker.start(dir.resolve("worker2"), second.address());
                    ExecutorService threads = Executors.newCachedThreadPool()) {
                streams.ask("start " + third.address() + " load exactly_once_v2");
                startConnectors(worker, input, output);
                eventually(() -> assertThat(other.runningTasks()).hasSize(2));
                Future<?> writing = threads.submit(() -> write(first.address(), input));
                try {
                    awaitMore(streams, output);
                    eventually(() -> target.mirror(source.address));
                    awaitMore(streams, output);
                    old.forEach(Cable::cut);
                    eventually(() -> assertThat(target.mirror("switch")).contains("Switched", "connect-offsets"));
                    old.forEach(it -> it.leadTo(node.port()));
                    awaitMore(streams, output);
                } finally {
                    writes = false;
                }
                writing.get();
                eventually(() -> assertCounted(target));
                awaitLines(output, sent);
                target.mirror("status");
                worker.stop();
                other.stop();
            }
            for (int index = 0; index < PARTITIONS; index++) {
                for (String topic : List.of("load", "load-counts", "lines")) {
                    TopicPartition partition = new TopicPartition(topic, index);
                    List<String> before = source.read(partition);
                    assertThat(target.read(partition).subList(0, before.size())).isEqualTo(before);
                }
            }
            assertANewWorkerContinues(target, input, output);
        }
    }

    private static void startConnectors(ConnectWorker worker, Path input, Path output) {
        eventually(() -> worker.put(
                "source", Map.of("connector.class", "FileStreamSource", "file", input.toString(), "topic", "lines")));
        eventually(() -> worker.put(
                "sink", Map.of("connector.class", "FileStreamSink", "file", output.toString(), "topics", "lines")));
    }

    /** Writes each number to the topic of Streams and to the file of Connect. */
    private Void write(String address, Path input) throws IOException {
        try (KafkaProducer<String, String> producer =
                StockClients.at(address).stringProducer("delivery.timeout.ms", "600000")) {
            for (int number = 0; writes; sent = ++number) {
                var unused = producer.send(
                        new ProducerRecord<>("load", number % PARTITIONS, "key" + number % PARTITIONS, "" + number));
                Files.writeString(input, number + "\n", StandardOpenOption.APPEND);
                LockSupport.parkNanos(WRITE_PAUSE_NS);
            }
        }
        return null;
    }

    private void awaitMore(ClientProgram streams, Path output) {
        int count = sent + RECORDS_PER_PHASE;
        streams.awaitSeen(count);
        awaitLines(output, count);
    }

    /** The sink delivers at least once. */
    private static void awaitLines(Path output, int count) {
        List<String> lines =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        eventually(() -> assertThat(new HashSet<>(Files.readAllLines(output)).containsAll(lines))
                .as("the sink has written the first %d lines", count)
                .isTrue());
    }

    /** Each partition has one key, so its counts rise by one up to the number of its records. */
    private void assertCounted(MirrorClients target) {
        assertThat(values(target, "load"))
                .isEqualTo(IntStream.range(0, sent).boxed().toList());
        assertThat(values(target, "load-counts"))
                .isEqualTo(IntStream.range(0, sent)
                        .mapToObj(it -> it / PARTITIONS + 1)
                        .toList());
    }

    private static List<Integer> values(MirrorClients side, String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(index -> side.read(new TopicPartition(topic, index)))
                .flatMap(List::stream)
                .map(record -> Integer.valueOf(record.substring(record.indexOf('=') + 1)))
                .sorted()
                .toList();
    }

    /** The connectors were defined at the source, so the worker finds them only in the copied topics. It must not begin the file again. */
    private void assertANewWorkerContinues(MirrorClients target, Path input, Path output) throws Exception {
        try (ConnectWorker worker = ConnectWorker.start(dir.resolve("worker3"), target.address)) {
            Files.writeString(input, sent + "\n", StandardOpenOption.APPEND);
            eventually(
                    () -> assertThat(worker.runningTasks()).as(worker.output()).hasSize(2));
            awaitLines(output, sent + 1);
            assertThat(values(target, "lines")).containsOnlyOnce(0, sent);
        }
    }
}
