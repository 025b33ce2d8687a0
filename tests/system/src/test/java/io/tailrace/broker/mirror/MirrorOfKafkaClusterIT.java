// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.support.KafkaCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes mirror three brokers of Apache Kafka through moves, kills on both sides and an unclean election. Then they switch, and go back. */
@Tag("kafka-peer")
@Timeout(600)
final class MirrorOfKafkaClusterIT {
    private static final List<TopicPartition> ORDERS = IntStream.range(0, 3)
            .mapToObj(it -> new TopicPartition("orders", it))
            .toList();
    private static final TopicPartition FRAGILE = new TopicPartition("fragile", 0);

    /** One for each coordinator. */
    private static final List<String> NAMES = List.of("a", "b", "c");

    @TempDir
    Path dir;

    private KafkaCluster kafka;
    private ClusterProcesses nodes;
    private MirrorClients source;
    private MirrorClients target;

    @Test
    void copiesStayEqualThroughFailuresOnBothSides() throws Exception {
        try (KafkaCluster brokers = new KafkaCluster(dir.resolve("kafka"), 3);
                ClusterProcesses ours = new ClusterProcesses(dir, 3);
                MirrorClients old = new MirrorClients(brokers.bootstrap());
                MirrorClients next = new MirrorClients(ours.bootstrap())) {
            kafka = brokers;
            nodes = ours;
            source = old;
            target = next;
            start();
            moveLeaders();
            killOnBothSides();
            electUncleanly();
            switchWithABrokerDown();
            goBack();
        }
    }

    private void start() throws Exception {
        for (int node = 1; node <= 3; node++) {
            nodes.start(node);
        }
        kafka.start("auto.leader.rebalance.enable=false");
        eventually(
                () -> assertThat(source.admin.describeCluster().nodes().get()).hasSize(3));
        createTopics(
                source.admin,
                new NewTopic("orders", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2))),
                new NewTopic("fragile", Map.of(0, List.of(2, 1))));
        write(source, "first");
        source.write(FRAGILE, "kept", 10);
        for (String group : NAMES) {
            source.commit(group, ORDERS.getFirst(), 7);
        }
        nodes.eventually(() -> assertThat(
                        target.admin.describeMetadataQuorum().quorumInfo().get().voters())
                .hasSize(3));
        // The mirror knows only the broker that is killed first.
        nodes.eventually(() -> target.mirror(kafka.address(1)));
        awaitEqualReplicas(ORDERS);
    }

    private void moveLeaders() throws Exception {
        TopicPartition moved = ORDERS.get(1);
        source.admin
                .alterPartitionReassignments(Map.of(moved, Optional.of(new NewPartitionReassignment(List.of(3, 2, 1)))))
                .all()
                .get();
        eventually(() -> {
            source.admin
                    .electLeaders(ElectionType.PREFERRED, Set.of(moved))
                    .partitions()
                    .get();
            assertThat(atSource(moved).leader().id()).isEqualTo(3);
        });
        write(source, "moved");
        awaitEqualReplicas(ORDERS);
    }

    private void killOnBothSides() throws Exception {
        int node = target.admin.describeMetadataQuorum().quorumInfo().get().leaderId();
        kafka.kill(1);
        nodes.kill(node);
        write(source, "killed");
        nodes.start(node);
        awaitEqualReplicas(ORDERS);
    }

    /** Broker 1 has been down, and lacks the last records. */
    private void electUncleanly() throws Exception {
        source.write(FRAGILE, "lost", 10);
        awaitEqualReplicas(List.of(FRAGILE));
        kafka.kill(2);
        kafka.restart(1);
        eventually(() -> {
            source.admin
                    .electLeaders(ElectionType.UNCLEAN, Set.of(FRAGILE))
                    .partitions()
                    .get();
            assertThat(atSource(FRAGILE).leader()).extracting(Node::id).isEqualTo(1);
        });
        source.write(FRAGILE, "instead", 15);
        target.awaitProblem("The source has lost records");
        assertThat(target.read(FRAGILE)).hasSize(20).contains("10=lost0");
        eventually(() -> target.mirror("truncate", "fragile"));
        awaitEqualReplicas(List.of(FRAGILE));
        assertThat(target.read(FRAGILE)).hasSize(25).contains("10=instead0");
    }

    private void switchWithABrokerDown() throws Exception {
        write(source, "last");
        for (String name : NAMES) {
            source.commit(name, ORDERS.getLast(), 33);
            KafkaProducer<String, String> producer =
                    source.producer("transactional.id", name, "transaction.timeout.ms", "600000");
            producer.initTransactions();
            producer.beginTransaction();
            MirrorClients.write(producer, ORDERS.getFirst(), "open", 3);
            producer.close(Duration.ZERO);
        }
        assertThat(target.mirror("switch"))
                .contains("Switched 2 topics", "offsets of 3 groups", "Aborted the open transactions of: a, b, c");
        awaitEqualReplicas(ORDERS);
        for (String group : NAMES) {
            assertThat(target.committed(group)).hasSize(2).isEqualTo(source.committed(group));
        }
        for (TopicPartition partition : ORDERS) {
            assertThat(target.read(partition)).hasSize(400).isEqualTo(source.read(partition));
        }
    }

    private void goBack() throws Exception {
        for (TopicPartition partition : ORDERS) {
            target.write(partition, "here", 1_000);
        }
        long read = target.end(ORDERS.getLast()) - 5;
        target.commit("a", ORDERS.getLast(), read);
        assertThat(target.mirror("back", kafka.address(3))).doesNotContain("shifted");
        for (TopicPartition partition : ORDERS) {
            assertThat(source.read(partition)).hasSize(1_400).isEqualTo(target.read(partition));
        }
        assertThat(source.committed("a").get(ORDERS.getLast()).offset()).isEqualTo(read);
    }

    private static void write(MirrorClients side, String prefix) throws Exception {
        try (KafkaProducer<String, String> producer = side.producer("batch.size", "500", "transactional.id", prefix)) {
            producer.initTransactions();
            producer.beginTransaction();
            for (TopicPartition partition : ORDERS) {
                MirrorClients.write(producer, partition, prefix, 100);
            }
            producer.commitTransaction();
        }
    }

    private TopicPartitionInfo atSource(TopicPartition partition) {
        return ClusterProcesses.describe(source.admin, partition.topic())
                .partitions()
                .get(partition.partition());
    }

    private void awaitEqualReplicas(List<TopicPartition> partitions) {
        nodes.eventually(() -> {
            for (TopicPartition partition : partitions) {
                var original = MirrorClients.batches(
                        kafka.data(atSource(partition).leader().id()), partition, 0);
                for (int node = 1; node <= 3; node++) {
                    assertThat(MirrorClients.batches(nodes.data(node), partition, 0))
                            .as("%s on node %d", partition, node)
                            .isEqualTo(original);
                }
            }
        });
    }
}
