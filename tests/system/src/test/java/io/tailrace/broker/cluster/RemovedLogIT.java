// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.StockClients.listOffset;
import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.Harm;
import io.tailrace.support.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two nodes in this process. They stop without a handover, as they do while no controller responds. */
@Tag("cluster")
@Timeout(300)
final class RemovedLogIT {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);

    @TempDir
    private Path dir;

    private final BrokerFixture[] nodes = new BrokerFixture[2];
    private final List<String> addresses =
            Stream.generate(() -> "127.0.0.1:" + FreePorts.inARow(3)).limit(2).toList();
    private final List<Integer> ports = Stream.generate(FreePorts::one).limit(2).toList();

    @AfterEach
    void stopNodes() {
        Stream.of(nodes).forEach(BrokerFixture::close);
    }

    @Test
    @Causes(Harm.REMOVED_SEGMENTS)
    void aLeaderWhoseLogWasRemovedAfterACleanStopCopiesItAgain() throws Exception {
        CompletableFuture<Void> second = CompletableFuture.runAsync(() -> start(2), Thread::startVirtualThread);
        start(1);
        second.join();
        try (Admin admin = nodes[1].admin()) {
            eventually(() -> assertThat(admin.describeCluster().nodes().get()).hasSize(2));
            createTopics(admin, new NewTopic("events", Map.of(0, List.of(1, 2))));
            try (KafkaProducer<byte[], byte[]> producer = nodes[1].producer("acks", "all")) {
                producer.send(new ProducerRecord<>("events", new byte[1])).get();
            }

            nodes[0].close();
            Files.move(dir.resolve("node1").resolve("events-0"), dir.resolve("removed"));
            start(1);

            eventually(() -> {
                assertThat(ClusterProcesses.describe(admin, "events").partitions())
                        .allMatch(it -> it.isr().size() == 2);
                assertThat(listOffset(admin, EVENTS, OffsetSpec.latest())).isEqualTo(1);
            });
        }
    }

    private void start(int id) {
        nodes[id - 1] = BrokerFixture.start(
                dir.resolve("node" + id),
                "node.id",
                Integer.toString(id),
                "listeners",
                "PLAINTEXT://127.0.0.1:" + ports.get(id - 1),
                "cluster.listener",
                addresses.get(id - 1),
                "cluster.secret",
                "the-secret-of-a-test-cluster",
                "controller.quorum.bootstrap.servers",
                String.join(",", addresses),
                "controlled.shutdown.enable",
                "false");
    }
}
