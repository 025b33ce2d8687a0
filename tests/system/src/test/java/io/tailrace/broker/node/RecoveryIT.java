// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.command.Commands;
import io.tailrace.broker.command.TypedLine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The cases of {@code tailrace recover} that its runbook does not show. */
@Timeout(900)
@Tag("cluster")
@RunsAlone
final class RecoveryIT {

    @TempDir
    Path dir;

    private ClusterProcesses cluster;

    @Test
    void nodesThatWaitedEmptyJoinTheSurvivorAndSeveralSurvivorsRecoverAgain() throws Exception {
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 3)) {
            cluster = nodes;
            start(1, 2, 3);
            Ledger ledger = new Ledger(cluster.bootstrap(), 3);
            ledger.write();
            awaitThreeInSync();

            readALogOnTheOtherNodes();
            lose(2, 3);
            start(2, 3);
            cluster.eventually(() -> assertThat(cluster.printed(1))
                    .anyMatch(it -> it.contains("The voters [2, 3] have new directories")));
            List.of(1, 2, 3).forEach(cluster::kill);
            assertThat(recover(2, "--confirm", "1")).contains("is no survivor", "exit 1");
            assertThat(recover(1, "--confirm", "2")).contains("would be recovery 1", "exit 1");
            assertThat(recover(1, "--nodes", "1,7")).contains("node 7 is not among", "exit 1");
            assertThat(recover(1, "--confirm", "1")).contains("Recovered node 1", "exit 0");
            assertThat(recover(1, "--confirm", "1")).contains("already", "exit 0");
            start(1, 2, 3);
            awaitThreeInSync();
            ledger.write();
            ledger.assertComplete();
            assertThatGroupsGetAllNewRecords();

            lose(3);
            List.of(1, 2).forEach(cluster::kill);
            for (int node : List.of(1, 2)) {
                assertThat(recover(node, "--nodes", "2,1", "--confirm", "2")).contains("are a majority", "exit 0");
            }
            start(1, 2, 3);
            awaitThreeInSync();
            ledger.write();
            ledger.assertComplete();
            cluster.eventually(
                    () -> assertThat(TypedLine.run(cluster.address(3), new byte[0], "events", "--since", "earliest")
                                    .lines())
                            .filteredOn(line -> line.contains("was recovered"))
                            .satisfiesExactly(
                                    first -> assertThat(first).contains("from node 1 (recovery 1)"),
                                    second -> assertThat(second).contains("from node 2, node 1 (recovery 2)")));
        }
    }

    @Test
    void aSurvivorWithNewerMetadataKeepsItsReplicasUntilItIsNamedFirst() throws Exception {
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 3)) {
            cluster = nodes;
            start(1, 2, 3);
            try (Admin admin = cluster.admin(2)) {
                cluster.eventually(() -> {
                    assertThat(admin.describeCluster().nodes().get()).hasSize(3);
                    assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters())
                            .hasSize(3);
                });
                StockClients.createTopics(admin, new NewTopic("moved", Map.of(0, List.of(3))));
                cluster.clients().produce(1, it -> new ProducerRecord<>("moved", "kept"));
                cluster.eventually(
                        () -> assertThat(TypedLine.run(cluster.address(1), new byte[0], "topics", "describe", "moved")
                                        .code())
                                .isZero());
                cluster.stop(1);
                cluster.eventually(() -> {
                    admin.alterPartitionReassignments(Map.of(
                                    new TopicPartition("moved", 0),
                                    Optional.of(new NewPartitionReassignment(List.of(2)))))
                            .all()
                            .get();
                    assertThat(ClusterProcesses.describe(admin, "moved")
                                    .partitions()
                                    .getFirst()
                                    .replicas())
                            .extracting(it -> it.id())
                            .containsExactly(2);
                });
            }
            cluster.kill(2);
            lose(3);

            recoverBoth("1,2", "1");
            cluster.eventually(() ->
                    assertThat(cluster.printed(2)).anyMatch(it -> it.contains("would delete its replica of moved-0")));
            List.of(1, 2).forEach(cluster::kill);
            recoverBoth("2,1", "2");

            cluster.eventually(() -> assertThat(cluster.clients().readAll("moved", 1))
                    .extracting(it -> it.value())
                    .containsExactly("kept"));
            cluster.eventually(
                    () -> assertThat(cluster.data(1).resolve("survivor.image")).doesNotExist());
        }
    }

    /** The groups commit without a leader epoch, so their clients cannot notice that the log has begun again. */
    private void readALogOnTheOtherNodes() throws Exception {
        TopicPartition lost = new TopicPartition("lost", 0);
        try (Admin admin = cluster.admin()) {
            StockClients.createTopics(admin, new NewTopic("lost", Map.of(0, List.of(2, 3))));
            cluster.clients().produce(50, it -> new ProducerRecord<>("lost", "old"));
            cluster.eventually(() -> {
                admin.alterConsumerGroupOffsets("readers", Map.of(lost, new OffsetAndMetadata(50)))
                        .all()
                        .get();
                admin.alterShareGroupOffsets("workers", Map.of(lost, 50L)).all().get();
            });
        }
    }

    private void assertThatGroupsGetAllNewRecords() {
        cluster.clients().produce(80, it -> new ProducerRecord<>("lost", "new"));
        Map<String, Object> shared = Map.of("bootstrap.servers", cluster.bootstrap(), "group.id", "workers");
        try (var reader = cluster.clients().stringConsumer("group.id", "readers", "auto.offset.reset", "none");
                var worker = new KafkaShareConsumer<>(shared, new StringDeserializer(), new StringDeserializer())) {
            reader.assign(List.of(new TopicPartition("lost", 0)));
            worker.subscribe(List.of("lost"));
            Set<Long> read = new HashSet<>();
            Set<Long> worked = new HashSet<>();
            cluster.eventually(() -> {
                reader.poll(Duration.ofMillis(100)).forEach(it -> read.add(it.offset()));
                worker.poll(Duration.ofMillis(100)).forEach(it -> worked.add(it.offset()));
                assertThat(read).hasSize(80).isEqualTo(worked);
            });
        }
    }

    private void recoverBoth(String order, String number) throws IOException {
        for (int node : List.of(1, 2)) {
            assertThat(recover(node, "--nodes", order, "--confirm", number)).contains("exit 0");
        }
        start(1, 2);
    }

    private void start(int... nodes) throws IOException {
        for (int node : nodes) {
            cluster.start(
                    node,
                    "min.insync.replicas",
                    "2",
                    "offsets.topic.num.partitions",
                    "1",
                    "share.coordinator.state.topic.num.partitions",
                    "1");
        }
    }

    private void lose(int... nodes) throws IOException {
        for (int node : nodes) {
            cluster.kill(node);
        }
        for (int node : nodes) {
            NodeSetup.delete(cluster.data(node));
        }
    }

    private void awaitThreeInSync() {
        try (Admin admin = cluster.admin()) {
            cluster.eventually(() -> {
                assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters())
                        .hasSize(3);
                for (String topic : List.of("ledger", "__consumer_offsets")) {
                    assertThat(ClusterProcesses.describe(admin, topic).partitions())
                            .allMatch(it -> it.isr().size() == 3);
                }
            });
        }
    }

    private String recover(int node, String... options) {
        List<String> words = new ArrayList<>(List.of("recover"));
        cluster.config(node).forEach((key, value) -> words.addAll(List.of("-o", key + "=" + value)));
        words.addAll(List.of(options));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        int code = Commands.run(out, out, words.toArray(String[]::new));
        return printed.toString(UTF_8) + "exit " + code;
    }
}
