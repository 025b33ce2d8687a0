// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * Starts Apache Kafka as both broker and controller, with the settings of its {@code server.properties} and the JVM
 * flags of {@code kafka-server-start.sh}.
 *
 * @param jars the directory with its jars
 * @param version Kafka's version
 * @param isDurable true if it promises what Tailrace does: it syncs each append, and uses TLS between nodes
 */
record KafkaNode(Path jars, String version, boolean isDurable) implements Build {

    private static final String SETTINGS =
            """
            process.roles=broker,controller
            controller.listener.names=CONTROLLER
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

    /** Returns the Apache Kafka distribution whose jars are in the folder or its {@code libs}, or empty if there is none. */
    static Optional<KafkaNode> in(Path folder, boolean isDurable) throws IOException {
        Path jars = Files.isDirectory(folder.resolve("libs")) ? folder.resolve("libs") : folder;
        try (Stream<Path> files = Files.isDirectory(jars) ? Files.list(jars) : Stream.empty()) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.matches("kafka-server-[0-9].*\\.jar"))
                    .findFirst()
                    .map(name -> name.substring("kafka-server-".length(), name.lastIndexOf('.')))
                    .map(version -> new KafkaNode(jars, version, isDurable));
        }
    }

    @Override
    public String defaultName() {
        return (isDurable ? "durable Kafka " : "Apache Kafka ") + version;
    }

    @Override
    public String description() {
        return "version " + version + ", with the settings and JVM flags of its distribution"
                + (isDurable ? ", but it syncs each append and uses TLS between nodes" : "");
    }

    @Override
    public String prepare(Path folder, Layout layout, int id, Map<String, String> settings, CoreSplit cores)
            throws IOException, InterruptedException {
        try (OutputStream out = Files.newOutputStream(folder.resolve(SETTINGS_FILE))) {
            properties(layout, id, settings).store(out, null);
        }
        format(folder);
        return StartScript.of(
                folder,
                "cp -R " + FORMATTED + " data",
                Stream.concat(cores.prefix().stream(), command().stream()).toList());
    }

    Properties properties(Layout layout, int id, Map<String, String> settings) throws IOException {
        String listeners = layout.listeners(id);
        String advertised = listeners;
        if (layout.isCluster()) {
            listeners += ",PEERS://" + Layout.HOST + ":" + layout.peerPort(id);
            advertised += ",PEERS://" + layout.peerHost() + ":" + layout.peerPort(id);
        }
        Properties all = new Properties();
        all.load(new StringReader(SETTINGS));
        all.setProperty("node.id", Integer.toString(id));
        all.setProperty("listeners", listeners + ",CONTROLLER://" + Layout.HOST + ":" + (layout.peerPort(id) + 1));
        all.setProperty("advertised.listeners", advertised);
        all.setProperty("inter.broker.listener.name", layout.isCluster() ? "PEERS" : "PLAINTEXT");
        all.setProperty(
                "controller.quorum.voters",
                layout.join(peer -> peer + "@" + layout.peerHost() + ":" + (layout.peerPort(peer) + 1)));
        if (settings.containsKey(OwnBrokers.RETENTION_INTERVAL)) {
            // Without this setting, Kafka does not apply retention during its first 30 s.
            all.setProperty("log.initial.task.delay.ms", "0");
        }
        if (isDurable) {
            // This is the default of flush.messages for all topics, including the internal ones.
            all.setProperty("log.flush.interval.messages", "1");
            // Tailrace's nodes use this cipher. The JDK's default, AES-256, would cost Kafka more.
            all.setProperty("listener.name.peers.ssl.cipher.suites", "TLS_AES_128_GCM_SHA256");
        }
        String peers = isDurable && layout.isCluster() ? "SSL" : "PLAINTEXT";
        all.setProperty(
                "listener.security.protocol.map",
                "CONTROLLER:" + peers + ",PEERS:" + peers + ",PLAINTEXT:PLAINTEXT,SSL:SSL");
        settings.forEach(all::setProperty);
        return all;
    }

    /**
     * Runs Kafka's storage formatter once, and keeps the result as a template. Each start copies the template, because
     * formatting takes as long as starting the broker.
     */
    private void format(Path folder) throws IOException, InterruptedException {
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

    private List<String> command() {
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
