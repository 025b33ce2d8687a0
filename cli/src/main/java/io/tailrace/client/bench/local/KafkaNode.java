// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts Apache Kafka in combined mode, with the settings of its {@code server.properties} and the JVM flags of
 * {@code kafka-server-start.sh}.
 *
 * @param jars the directory with its jars
 * @param version Kafka's version
 */
record KafkaNode(Path jars, String version) {

    private static final String SETTINGS =
            """
            process.roles=broker,controller
            node.id=1
            controller.quorum.voters=1@localhost:%2$d
            listeners=PLAINTEXT://localhost:%1$d,CONTROLLER://localhost:%2$d
            inter.broker.listener.name=PLAINTEXT
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
            num.network.threads=3
            num.io.threads=8
            socket.send.buffer.bytes=102400
            socket.receive.buffer.bytes=102400
            socket.request.max.bytes=104857600
            log.dirs=data
            num.partitions=1
            offsets.topic.replication.factor=1
            share.coordinator.state.topic.replication.factor=1
            share.coordinator.state.topic.min.isr=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            log.retention.hours=168
            log.segment.bytes=1073741824
            log.retention.check.interval.ms=300000
            """;
    private static final String SETTINGS_FILE = "server.properties";
    private static final String FORMATTED = "formatted";
    private static final List<String> LOGGING = List.of(
            "-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");

    /** @param jars the directory to which Maven copied the jars */
    static KafkaNode of(Path jars) throws IOException {
        try (Stream<Path> files = Files.list(jars)) {
            String server = files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("kafka-server-") && Character.isDigit(name.charAt(13)))
                    .findFirst()
                    .orElseThrow(() -> new IOException("no Apache Kafka is in " + jars));
            return new KafkaNode(jars, server.substring(13, server.length() - ".jar".length()));
        }
    }

    /**
     * Writes the settings and formats a template data directory. Each start copies it, because formatting takes as long
     * as a start.
     */
    void prepare(Path folder, int port, int controllerPort) throws IOException, InterruptedException {
        Files.writeString(folder.resolve(SETTINGS_FILE), SETTINGS.formatted(port, controllerPort));
        Path log = folder.resolve("format.log");
        Process format = new ProcessBuilder(Stream.of(
                                List.of(TailraceNode.java(), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
                                LOGGING,
                                List.of("-cp", jars.resolve("*").toString(), "kafka.tools.StorageTool", "format"),
                                List.of("--cluster-id=AAAAAAAAAAAAAAAAAAAAAQ", "--config=" + SETTINGS_FILE))
                        .flatMap(List::stream)
                        .toList())
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (format.waitFor() != 0) {
            throw new IOException("Apache Kafka could not format its disk: " + Files.readString(log));
        }
        Files.move(folder.resolve("data"), folder.resolve(FORMATTED));
    }

    /** Returns the shell command that creates an empty {@code data} directory. */
    String fresh() {
        return "cp -R " + FORMATTED + " data";
    }

    List<String> command() {
        return Stream.of(
                        List.of(TailraceNode.java(), "-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC"),
                        List.of("-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"),
                        List.of("-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15"),
                        List.of("-Djava.awt.headless=true"),
                        LOGGING,
                        List.of("-cp", jars.resolve("*").toString(), "kafka.Kafka", SETTINGS_FILE))
                .flatMap(List::stream)
                .toList();
    }
}
