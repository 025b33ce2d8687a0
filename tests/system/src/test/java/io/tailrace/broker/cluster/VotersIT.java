// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.support.Eventually.await;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the voters of the metadata log with real processes. */
@Tag("cluster")
@Timeout(600)
@RunsAlone
class VotersIT {

    private static final List<String> RACKS = List.of("a", "a", "b", "c", "b");
    private static final int PARTITIONS = 6;
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    Path dir;

    @Test
    void allPartitionsTakeRecordsAfterTheRackOfTwoFoundersDies() throws Exception {
        int httpPort = FreePorts.one();
        try (ClusterProcesses cluster = new ClusterProcesses(dir, RACKS.size());
                Admin admin = cluster.admin(3)) {
            for (int node = 1; node <= 3; node++) {
                start(cluster, node, node == 3 ? httpPort : 0);
            }
            awaitNodes(cluster, admin, 3);
            createOrders(admin);
            cluster.eventually(() -> assertThat(status(cluster, httpPort))
                    .allSatisfy(it -> assertThat(it).contains("Rack a has 2 of 3 voters", "6 partitions have")));
            cluster.eventually(() -> assertThat(metrics(httpPort))
                    .contains("tailrace_cluster_voters_rack_at_risk 1.0", "partitions_rack_at_risk 6.0"));

            start(cluster, 4, 0);
            start(cluster, 5, 0);
            awaitNodes(cluster, admin, 5);
            cluster.eventually(START_TIMEOUT, () -> {
                assertThat(voters(admin)).map(node -> RACKS.get(node - 1)).containsExactlyInAnyOrder("a", "b", "c");
                assertThat(ClusterProcesses.describe(admin, "orders").partitions())
                        .allSatisfy(
                                it -> assertThat(it.isr()).map(Node::rack).containsExactlyInAnyOrder("a", "b", "c"));
                assertThat(status(cluster, httpPort)).containsExactly("", "[]");
            });
            cluster.eventually(() -> assertThat(metrics(httpPort))
                    .contains("tailrace_cluster_voters_rack_at_risk 0.0", "partitions_rack_at_risk 0.0"));

            try (KafkaProducer<String, String> producer = cluster.clients().stringProducer()) {
                writeToAllPartitions(producer);
                long startNs = System.nanoTime();
                cluster.kill(1);
                cluster.kill(2);
                writeToAllPartitions(producer);
                System.out.printf(
                        "All partitions took a record %d ms after rack a died%n",
                        NANOSECONDS.toMillis(System.nanoTime() - startNs));
            }
        }
    }

    @Test
    void aRemovedControllerStaysAnObserverAndAllNodesStopTogether() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 4);
                Admin admin = cluster.admin()) {
            for (int node = 1; node <= 4; node++) {
                cluster.start(node);
            }
            awaitNodes(cluster, admin, 4);
            createOrders(admin);
            // A founder with a lower id may still be getting a vote.
            await().during(Duration.ofSeconds(5))
                    .untilAsserted(() -> assertThat(voters(admin)).hasSize(3));
            // The second round starts under another controller, and may end under the first one.
            for (int round = 0; round < 2; round++) {
                QuorumInfo before = quorum(admin);
                ReplicaState observer = before.observers().getFirst();
                Set<RaftVoterEndpoint> ignored = Set.of(new RaftVoterEndpoint("CONTROLLER", "127.0.0.1", 9093));
                admin.addRaftVoter(observer.replicaId(), observer.replicaDirectoryId(), ignored)
                        .all()
                        .get(60, SECONDS);
                ReplicaState leader = before.voters().stream()
                        .filter(it -> it.replicaId() == before.leaderId())
                        .findFirst()
                        .orElseThrow();
                admin.removeRaftVoter(leader.replicaId(), leader.replicaDirectoryId())
                        .all()
                        .get(60, SECONDS);
                await().during(Duration.ofSeconds(5))
                        .untilAsserted(
                                () -> assertThat(voters(admin)).hasSize(3).doesNotContain(leader.replicaId()));
            }

            long startNs = System.nanoTime();
            cluster.stopTogether(1, 2, 3, 4).get(90, SECONDS);
            System.out.printf("All nodes stopped in %d ms%n", NANOSECONDS.toMillis(System.nanoTime() - startNs));
        }
    }

    private static void start(ClusterProcesses cluster, int node, int httpPort) throws Exception {
        cluster.start(node, "cluster.begin.nodes", "3", "broker.rack", RACKS.get(node - 1), "http.port", "" + httpPort);
    }

    private static void awaitNodes(ClusterProcesses cluster, Admin admin, int count) {
        cluster.eventually(
                START_TIMEOUT, () -> assertThat(admin.describeCluster().nodes().get(15, SECONDS))
                        .hasSize(count));
    }

    private static void createOrders(Admin admin) throws Exception {
        NewTopic orders = new NewTopic("orders", PARTITIONS, (short) 3).configs(Map.of("min.insync.replicas", "2"));
        createTopics(admin, orders);
    }

    private static QuorumInfo quorum(Admin admin) throws Exception {
        return admin.describeMetadataQuorum().quorumInfo().get(60, SECONDS);
    }

    private static List<Integer> voters(Admin admin) throws Exception {
        return quorum(admin).voters().stream().map(ReplicaState::replicaId).toList();
    }

    /** Returns the warnings of {@code tailrace nodes}, and those that the console shows. */
    private static List<String> status(ClusterProcesses cluster, int httpPort) throws Exception {
        TypedLine nodes = TypedLine.run(cluster.address(3), new byte[0], "nodes");
        assertThat(nodes.code()).isZero();
        String page =
                Http.get("http://127.0.0.1:" + httpPort + "/v1/admin/cluster").body();
        return List.of(nodes.complaints(), String.valueOf(new JsonObject(page).getJsonArray("rackWarnings")));
    }

    private static String metrics(int httpPort) throws Exception {
        return Http.get("http://127.0.0.1:" + httpPort + "/metrics").body();
    }

    private static void writeToAllPartitions(KafkaProducer<String, String> producer) throws Exception {
        List<Future<?>> writes = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            writes.add(producer.send(new ProducerRecord<>("orders", partition, null, "v")));
        }
        for (Future<?> write : writes) {
            write.get(60, SECONDS);
        }
    }
}
