// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * The source is Apache Kafka 2.8 to 3.9 with ZooKeeper: {@code -Dtailrace.old.kafka=LIBS -Dtailrace.old.java=JAVA}. LIBS is the folder with its jars. JAVA
 * is the {@code java} command of a JDK that it supports, such as 17.
 */
@Tag("kafka-peer")
@EnabledIfSystemProperty(named = "tailrace.old.kafka", matches = ".+")
final class MirrorOfOldKafkaIT extends SwitchCases {
    private static final Path JARS = Path.of(System.getProperty("tailrace.old.kafka", ""));
    private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required;";

    /** Kafka 2 cannot list transactions, and its cleaner kept the tombstone that the other case waits to lose. */
    private static final Set<String> NEED_KAFKA_3 = Set.of(
            "theSwitchAbortsOpenTransactionsAndItsDryRunDoesNot()", "rejectsTheSwitchOfACopyThatMissedTombstones()");

    @BeforeEach
    void skipCasesThatNeedANewerSource(TestInfo test) throws IOException {
        assumeFalse(test.getDisplayName().startsWith("aShareGroup"));
        try (Stream<Path> jars = Files.list(JARS)) {
            assumeFalse(NEED_KAFKA_3.contains(test.getDisplayName())
                    && jars.anyMatch(jar -> jar.getFileName().toString().startsWith("kafka-clients-2.")));
        }
    }

    @Override
    boolean hasShareGroups() {
        return false;
    }

    @Override
    AutoCloseable startSource(Path dir, int port, String listeners, String... settings) throws Exception {
        int zooKeeperPort = FreePorts.one();
        Files.write(
                Files.createDirectories(dir).resolve("zookeeper.properties"),
                List.of("dataDir=zookeeper", "clientPort=" + zooKeeperPort, "clientPortAddress=127.0.0.1"));
        List<String> lines = new ArrayList<>(List.of(
                "zookeeper.connect=127.0.0.1:" + zooKeeperPort,
                "listeners=" + listeners,
                "log.dirs=data",
                "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=" + SCRAM,
                "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=" + SCRAM,
                "offsets.topic.num.partitions=1",
                "offsets.topic.replication.factor=1",
                "transaction.state.log.num.partitions=1",
                "transaction.state.log.replication.factor=1",
                "transaction.state.log.min.isr=1",
                "group.initial.rebalance.delay.ms=0"));
        for (int i = 0; i < settings.length; i += 2) {
            lines.add(settings[i] + "=" + settings[i + 1]);
        }
        lines.add("authorizer.class.name=kafka.security.authorizer.AclAuthorizer");
        Files.write(dir.resolve("server.properties"), lines);
        Process zooKeeper = run(dir, "org.apache.zookeeper.server.ZooKeeperServerMain", "zookeeper.properties");
        Process kafka = run(dir, "kafka.Kafka", "server.properties");
        Path output = dir.resolve("output");
        while (!Files.readString(output).contains("] started")) {
            if (kafka.waitFor(100, TimeUnit.MILLISECONDS)) {
                zooKeeper.destroyForcibly();
            }
            assertThat(kafka.isAlive()).as(Files.readString(output)).isTrue();
        }
        return () -> {
            kafka.destroyForcibly().waitFor();
            zooKeeper.destroyForcibly().waitFor();
        };
    }

    private static Process run(Path dir, String program, String settings) throws IOException {
        return Command.of(
                        System.getProperty("tailrace.old.java", "java"),
                        "-Xmx700m",
                        "-XX:TieredStopAtLevel=1",
                        "-Dzookeeper.admin.enableServer=false",
                        "-cp",
                        JARS.toAbsolutePath().resolve("*").toString(),
                        program,
                        settings)
                .in(dir)
                .startAppending(dir.resolve("output"));
    }
}
