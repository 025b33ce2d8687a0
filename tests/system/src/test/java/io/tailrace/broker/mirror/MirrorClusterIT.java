// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes mirror a source while both sides fail. */
@Tag("cluster")
final class MirrorClusterIT {
    private static final int PARTITIONS = 3;

    @TempDir
    Path dir;

    private final List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
            .mapToObj(index -> new TopicPartition("orders", index))
            .toList();
    private String listener;
    private BrokerFixture old;

    @AfterEach
    void stopSource() {
        old.close();
    }

    @Test
    void replicasBecomeEqualToTheSourceAfterKillsAndLostRecords() throws Exception {
        listener = "PLAINTEXT://127.0.0.1:" + FreePorts.one();
        startSource("source");
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 3);
                MirrorClients source = new MirrorClients(old.address());
                MirrorClients target = new MirrorClients(nodes.bootstrap())) {
            for (int node = 1; node <= 3; node++) {
                nodes.start(node);
            }
            source.topic("orders", PARTITIONS);
            write(source, "first");
            source.admin
                    .deleteRecords(Map.of(partitions.getFirst(), RecordsToDelete.beforeOffset(50)))
                    .all()
                    .get();
            source.commit("readers", partitions.getFirst(), 77);
            old.close();
            copy(dir.resolve("source"), dir.resolve("behind"));
            startSource("source");
            write(source, "lost");
            nodes.eventually(() ->
                    assertThat(target.admin.describeCluster().nodes().get()).hasSize(3));
            nodes.eventually(() -> assertThat(target.admin
                            .describeMetadataQuorum()
                            .quorumInfo()
                            .get()
                            .voters())
                    .hasSize(3));
            nodes.eventually(() -> target.mirror(source.address));
            awaitEqualReplicas(nodes, source, "source");

            // The killed node keeps the records that the source loses next, and learns of that as a follower.
            int killed = ClusterProcesses.describe(target.admin, "orders")
                    .partitions()
                    .getFirst()
                    .leader()
                    .id();
            nodes.kill(killed);
            write(source, "lost too");
            target.awaitCopy("orders");

            // As an unclean election: a replica that is behind leads in a higher epoch, and has written before the
            // mirror finds it.
            old.close();
            String address = listener;
            listener = "PLAINTEXT://127.0.0.1:" + FreePorts.one();
            startSource("behind");
            old.close();
            startSource("behind");
            try (MirrorClients hidden = new MirrorClients(old.address())) {
                write(hidden, "instead");
            }
            old.close();
            listener = address;
            startSource("behind");
            nodes.start(killed);
            write(source, "last");
            target.awaitProblem("The source has lost records");
            nodes.eventually(() -> {
                // The leaders find the loss one after another.
                target.typed("truncate", "orders");
                assertThat(target.status()).containsPattern("orders +following +3 +0 +-");
                for (TopicPartition partition : partitions) {
                    assertThat(target.end(partition)).isEqualTo(source.end(partition));
                }
            });
            awaitEqualReplicas(nodes, source, "behind");

            nodes.eventually(() -> target.mirror("switch", "--quiet-ms", "1"));
            write(target, "here");
            assertThat(target.committed("readers")).isEqualTo(source.committed("readers"));
            for (TopicPartition partition : partitions) {
                assertThat(target.read(partition))
                        .containsAll(source.read(partition))
                        .endsWith("399=here99");
            }
        }
    }

    /** As after a crash, so that each start has a higher leader epoch. */
    private void startSource(String folder) throws IOException {
        try (Stream<Path> files = Files.walk(Files.createDirectories(dir.resolve(folder)))) {
            for (Path marker :
                    files.filter(it -> it.endsWith("clean-shutdown.epoch")).toList()) {
                Files.delete(marker);
            }
        }
        old = BrokerFixture.start(dir.resolve(folder), "listeners", listener, "offsets.topic.num.partitions", "1");
    }

    private void write(MirrorClients side, String prefix) throws Exception {
        try (KafkaProducer<String, String> producer = side.producer("batch.size", "500")) {
            for (TopicPartition partition : partitions) {
                MirrorClients.write(producer, partition, prefix, 100);
            }
        }
    }

    private void awaitEqualReplicas(ClusterProcesses nodes, MirrorClients source, String folder) {
        nodes.eventually(() -> {
            for (TopicPartition partition : partitions) {
                long start = source.start(partition);
                for (int node = 1; node <= 3; node++) {
                    assertThat(MirrorClients.batches(nodes.data(node), partition, start))
                            .as("%s on node %d", partition, node)
                            .isEqualTo(MirrorClients.batches(dir.resolve(folder), partition, start));
                }
            }
        });
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
