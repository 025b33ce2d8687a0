// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Apache Kafka as one process that is broker and controller, on free ports and an empty folder.
 *
 * <p>It follows the first protocol of transactions, as our nodes do (docs/decisions).
 */
public final class KafkaProcess implements AutoCloseable {

    /**
     * Settings that our node gets too, as pairs of key and value. One partition for each kind of coordinator, no waiting, and
     * access rules that restrict no client here. Nothing expires, because the records are as old as these conversations.
     */
    static final String[] SHARED_SETTINGS = {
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

    private static final Path JARS =
            Path.of("..", "verticles", "target", "kafka-peer").toAbsolutePath();
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(120);

    private final Process process;
    private final int port;

    private KafkaProcess(Process process, int port) {
        this.process = process;
        this.port = port;
    }

    /** Starts it, and waits until it answers; {@code more} are pairs of key and value. */
    public static KafkaProcess start(Path dir, int port, int controllerPort, String... more)
            throws IOException, InterruptedException {
        if (!Files.isDirectory(JARS)) {
            throw new AssertionError(JARS + " is not there: run this test with -Pkafka-peer");
        }
        Path settings = Files.createDirectories(dir).resolve("server.properties");
        List<String> lines = new ArrayList<>(List.of(
                "process.roles=broker,controller",
                "node.id=1",
                "controller.quorum.voters=1@127.0.0.1:" + controllerPort,
                "controller.listener.names=CONTROLLER",
                "listeners=PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + controllerPort,
                "controller.quorum.append.linger.ms=0",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "log.dirs=" + dir.resolve("data")));
        for (int i = 0; i < SHARED_SETTINGS.length; i += 2) {
            lines.add(SHARED_SETTINGS[i] + "=" + SHARED_SETTINGS[i + 1]);
        }
        for (int i = 0; i < more.length; i += 2) {
            lines.add(more[i] + "=" + more[i + 1]);
        }
        Files.write(settings, lines);
        Path output = dir.resolve("output");
        Process format = run(
                output,
                "kafka.tools.StorageTool",
                "format",
                "--cluster-id=AAAAAAAAAAAAAAAAAAAAAQ",
                "--config=" + settings,
                "--feature=transaction.version=1",
                "--feature=eligible.leader.replicas.version=0");
        if (format.waitFor() != 0) {
            throw new AssertionError("no storage for Kafka: " + Files.readString(output));
        }
        Process process = run(output, "kafka.Kafka", settings.toString());
        long deadline = System.nanoTime() + PATIENCE_NS;
        while (!Files.readString(output).contains("Kafka Server started")) {
            if (!process.isAlive() || System.nanoTime() > deadline) {
                process.destroyForcibly();
                throw new AssertionError("Kafka does not come up: " + Files.readString(output));
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
        return new KafkaProcess(process, port);
    }

    private static Process run(Path output, String program, String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info",
                "-cp",
                JARS.resolve("*").toString(),
                program));
        command.addAll(List.of(args));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
    }

    public int port() {
        return port;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().orTimeout(30, TimeUnit.SECONDS).join();
    }
}
