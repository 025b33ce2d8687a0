// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Brokers of Apache Kafka, with ids from 1, and a controller as processes. Features have Kafka's defaults, such as the second protocol of transactions. */
final class KafkaCluster implements AutoCloseable {
    static final Path JARS = Path.of("..", "verticles", "target", "kafka-peer").toAbsolutePath();

    private static final int CONTROLLER = 0;

    private final Path dir;
    private final int brokers;
    private final int firstPort;
    private final Map<Integer, Process> running = new HashMap<>();

    /** Starts nothing yet. */
    KafkaCluster(Path dir, int brokers) throws IOException {
        assertThat(JARS).as("run this test with -Pkafka-peer").isDirectory();
        this.dir = dir;
        this.brokers = brokers;
        this.firstPort = FreePorts.inARow(2 * brokers + 1);
    }

    /** The command for a Java program on Kafka's jars. */
    static List<String> java(String... words) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info",
                "-cp",
                JARS.resolve("*").toString()));
        command.addAll(List.of(words));
        return command;
    }

    /** Formats and starts all, and waits for them. The settings are lines for the brokers; the listener CLIENTS is for a test to advertise. */
    void start(String... settings) throws Exception {
        start(id -> List.of(settings));
    }

    /** Like {@link #start(String...)}, with settings that depend on the broker's id. */
    void start(IntFunction<List<String>> settings) throws Exception {
        for (int id = CONTROLLER; id <= brokers; id++) {
            List<String> lines = new ArrayList<>(List.of(
                    "node.id=" + id,
                    "process.roles=" + (id == CONTROLLER ? "controller" : "broker"),
                    "controller.quorum.voters=0@" + address(CONTROLLER),
                    "controller.listener.names=CONTROLLER",
                    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:PLAINTEXT",
                    id == CONTROLLER
                            ? "listeners=CONTROLLER://" + address(id)
                            : "listeners=PLAINTEXT://" + address(id) + ",CLIENTS://127.0.0.1:" + clientsPort(id),
                    "log.dirs=" + data(id),
                    "initial.broker.registration.timeout.ms=600000",
                    "log.cleaner.dedupe.buffer.size=4000000",
                    "group.initial.rebalance.delay.ms=0",
                    "offsets.topic.num.partitions=" + brokers,
                    "offsets.topic.replication.factor=" + brokers,
                    "transaction.state.log.num.partitions=" + brokers,
                    "transaction.state.log.replication.factor=" + brokers,
                    "transaction.state.log.min.isr=1"));
            lines.addAll(id == CONTROLLER ? List.of() : settings.apply(id));
            Files.write(Files.createDirectories(dir).resolve(id + ".properties"), lines);
            run(
                    id,
                    "kafka.tools.StorageTool",
                    "format",
                    "--cluster-id=AAAAAAAAAAAAAAAAAAAAAQ",
                    "--config=" + id + ".properties");
        }
        for (int id = CONTROLLER; id <= brokers; id++) {
            assertThat(running.get(id).waitFor())
                    .as(Files.readString(dir.resolve("output" + id)))
                    .isZero();
            restart(id);
        }
        for (int id = CONTROLLER; id <= brokers; id++) {
            Path output = dir.resolve("output" + id);
            while (!Files.readString(output).contains("Kafka Server started")) {
                assertThat(running.get(id).waitFor(100, TimeUnit.MILLISECONDS))
                        .as(Files.readString(output))
                        .isFalse();
            }
        }
    }

    void restart(int id) throws IOException {
        run(id, "kafka.Kafka", id + ".properties");
    }

    private void run(int id, String... words) throws IOException {
        running.put(
                id,
                new ProcessBuilder(java(words))
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                dir.resolve("output" + id).toFile()))
                        .start());
    }

    /** As {@code kill -9}. */
    void kill(int id) {
        running.remove(id).destroyForcibly().onExit().join();
    }

    String address(int id) {
        return "127.0.0.1:" + (firstPort + id);
    }

    int clientsPort(int id) {
        return firstPort + brokers + id;
    }

    String bootstrap() {
        return IntStream.rangeClosed(1, brokers).mapToObj(this::address).collect(Collectors.joining(","));
    }

    Path data(int id) {
        return dir.resolve("data" + id);
    }

    Duration cpu(int id) {
        return running.get(id).info().totalCpuDuration().orElseThrow();
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }
}
