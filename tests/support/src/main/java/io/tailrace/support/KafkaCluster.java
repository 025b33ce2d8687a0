// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** Apache Kafka as processes: either one combined node, or a controller and brokers with ids from 1. */
public final class KafkaCluster implements AutoCloseable {

    public static final Path JARS =
            Golden.REPOSITORY.resolve("verticles/target/kafka-peer").toAbsolutePath();

    /**
     * Settings of a {@link #single} node that a Tailrace node needs too in a comparison, as pairs of key and value: one
     * partition for each kind of coordinator, no delays, and ACLs that restrict no client. Nothing expires, because
     * recorded conversations hold old records.
     */
    public static final String[] SHARED_SETTINGS = {
        "offsets.topic.num.partitions", "1",
        "offsets.topic.replication.factor", "1",
        "transaction.state.log.num.partitions", "1",
        "transaction.state.log.replication.factor", "1",
        "transaction.state.log.min.isr", "1",
        "share.coordinator.state.topic.num.partitions", "1",
        "share.coordinator.state.topic.replication.factor", "1",
        "share.coordinator.state.topic.min.isr", "1",
        "group.initial.rebalance.delay.ms", "0",
        "group.streams.initial.rebalance.delay.ms", "0",
        "group.streams.assignment.interval.ms", "0",
        "log.retention.ms", "-1",
        "producer.id.expiration.check.interval.ms", "1000000000",
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users", "User:ANONYMOUS"
    };

    private static final int CONTROLLER = 0;
    private static final String HEAP = "-Xmx512m";
    private static final String STARTED = "Kafka Server started";
    private static final Duration REGISTRATION_TIMEOUT = Duration.ofMinutes(10);

    private final Path dir;
    private final int brokers;
    private final int firstPort;
    private final String heap;
    private final Map<Integer, Process> running = new HashMap<>();

    /** Chooses ports; {@link #start} starts the processes. */
    public KafkaCluster(Path dir, int brokers) {
        this(dir, brokers, FreePorts.inARow(2 * brokers + 1), HEAP);
    }

    private KafkaCluster(Path dir, int brokers, int firstPort, String heap) {
        assertThat(JARS).as("run this test with -Pkafka-peer").isDirectory();
        this.dir = dir;
        this.brokers = brokers;
        this.firstPort = firstPort;
        this.heap = heap;
    }

    /**
     * Starts node 1 as both broker and controller, and waits for it. Like Tailrace, it uses version 1 of the transaction
     * protocol.
     *
     * @param more settings, as pairs of key and value
     */
    public static KafkaCluster single(Path dir, int port, int controllerPort, String... more)
            throws IOException, InterruptedException {
        KafkaCluster kafka = new KafkaCluster(dir, 1, port - 1, "-Xmx1g");
        List<String> lines = new ArrayList<>(List.of(
                "process.roles=broker,controller",
                "controller.quorum.voters=1@127.0.0.1:" + controllerPort,
                "listeners=PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + controllerPort,
                "controller.quorum.append.linger.ms=0",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"));
        List<String> pairs =
                Stream.concat(Stream.of(SHARED_SETTINGS), Stream.of(more)).toList();
        for (int i = 0; i < pairs.size(); i += 2) {
            lines.add(pairs.get(i) + "=" + pairs.get(i + 1));
        }
        kafka.format(1, lines, "--feature=transaction.version=1", "--feature=eligible.leader.replicas.version=0");
        kafka.startFormatted(Eventually.TIMEOUT);
        return kafka;
    }

    /** Returns the command that runs a Java program on Kafka's jars. */
    public static List<String> java(String... words) {
        return java(HEAP, List.of(words));
    }

    private static List<String> java(String heap, List<String> words) {
        List<String> command = new ArrayList<>(List.of(
                Command.jdkTool("java"),
                heap,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info",
                "-cp",
                JARS.resolve("*").toString()));
        command.addAll(words);
        return command;
    }

    /**
     * Starts the controller and the brokers with Kafka's default features, and waits for them. The settings are lines
     * for the brokers; a test may advertise the listener CLIENTS.
     */
    public void start(String... settings) throws Exception {
        start(id -> List.of(settings));
    }

    /** Like {@link #start(String...)}, with settings that depend on the broker's id. */
    public void start(IntFunction<List<String>> settings) throws Exception {
        for (int id = CONTROLLER; id <= brokers; id++) {
            List<String> lines = new ArrayList<>(List.of(
                    "process.roles=" + (id == CONTROLLER ? "controller" : "broker"),
                    "controller.quorum.voters=0@" + address(CONTROLLER),
                    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:PLAINTEXT",
                    id == CONTROLLER
                            ? "listeners=CONTROLLER://" + address(id)
                            : "listeners=PLAINTEXT://" + address(id) + ",CLIENTS://127.0.0.1:" + clientsPort(id),
                    "initial.broker.registration.timeout.ms=" + REGISTRATION_TIMEOUT.toMillis(),
                    "log.cleaner.dedupe.buffer.size=4000000",
                    "group.initial.rebalance.delay.ms=0",
                    "offsets.topic.num.partitions=" + brokers,
                    "offsets.topic.replication.factor=" + brokers,
                    "transaction.state.log.num.partitions=" + brokers,
                    "transaction.state.log.replication.factor=" + brokers,
                    "transaction.state.log.min.isr=1"));
            lines.addAll(id == CONTROLLER ? List.of() : settings.apply(id));
            format(id, lines);
        }
        startFormatted(REGISTRATION_TIMEOUT);
    }

    /** Writes the node's settings and starts the formatter, without waiting for it. */
    private void format(int id, List<String> settings, String... options) throws IOException {
        List<String> lines = new ArrayList<>(
                List.of("node.id=" + id, "controller.listener.names=CONTROLLER", "log.dirs=" + data(id)));
        lines.addAll(settings);
        Files.write(Files.createDirectories(dir).resolve(id + ".properties"), lines);
        List<String> words = new ArrayList<>(List.of(
                "kafka.tools.StorageTool",
                "format",
                "--cluster-id=AAAAAAAAAAAAAAAAAAAAAQ",
                "--config=" + id + ".properties"));
        words.addAll(List.of(options));
        run(id, words);
    }

    private void startFormatted(Duration timeout) throws IOException, InterruptedException {
        List<Integer> ids = running.keySet().stream().sorted().toList();
        try {
            for (int id : ids) {
                assertThat(process(id).waitFor()).as(output(id)).isZero();
                restart(id);
            }
            for (int id : ids) {
                Eventually.await()
                        .atMost(timeout)
                        .until(() -> !process(id).isAlive() || output(id).contains(STARTED));
                assertThat(output(id)).contains(STARTED);
            }
        } catch (ConditionTimeoutException e) {
            close();
            StringBuilder outputs = new StringBuilder();
            for (int id : ids) {
                outputs.append(output(id));
            }
            throw new AssertionError("Kafka did not start: " + outputs, e);
        }
    }

    public void restart(int id) throws IOException {
        run(id, List.of("kafka.Kafka", id + ".properties"));
    }

    private void run(int id, List<String> words) throws IOException {
        running.put(id, Command.of(java(heap, words)).in(dir).startAppending(dir.resolve("output" + id)));
    }

    private String output(int id) throws IOException {
        return Files.readString(dir.resolve("output" + id));
    }

    private Process process(int id) {
        return Objects.requireNonNull(running.get(id), "the node is not running");
    }

    /** Kills the node like {@code kill -9}. */
    public void kill(int id) {
        process(id).destroyForcibly().onExit().orTimeout(30, TimeUnit.SECONDS).join();
        running.remove(id);
    }

    public String address(int id) {
        return "127.0.0.1:" + port(id);
    }

    public int port(int id) {
        return firstPort + id;
    }

    public int clientsPort(int id) {
        return firstPort + brokers + id;
    }

    public String bootstrap() {
        return IntStream.rangeClosed(1, brokers).mapToObj(this::address).collect(Collectors.joining(","));
    }

    public Path data(int id) {
        // Tests that compare files find a single broker's in the same place as those of a Tailrace node.
        return dir.resolve(brokers == 1 && id == 1 ? "data" : "data" + id);
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }
}
