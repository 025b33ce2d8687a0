// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes as three processes, and a stock admin client. */
@Tag("cluster")
@RunsAlone
class ClusterIT {

    @TempDir
    Path dir;

    private ClusterProcesses cluster;

    @BeforeEach
    void place() throws Exception {
        cluster = new ClusterProcesses(dir, 3);
    }

    @AfterEach
    void kill() {
        cluster.close();
    }

    private static <T> T get(org.apache.kafka.common.KafkaFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    private static TreeSet<Integer> nodes(Admin admin) throws Exception {
        return get(admin.describeCluster().nodes()).stream()
                .map(Node::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static int controller(Admin admin) throws Exception {
        return get(admin.describeCluster().controller()).id();
    }

    private void allThere(int... nodes) {
        for (int node : nodes) {
            try (Admin admin = cluster.admin(node)) {
                cluster.eventually(() -> assertThat(nodes(admin)).hasSize(nodes.length));
            }
        }
    }

    private static void create(Admin admin, String topic, int partitions, int replicas) throws Exception {
        get(admin.createTopics(List.of(new NewTopic(topic, partitions, (short) replicas)))
                .all());
    }

    /** The coordinators' state outlives any one node. */
    private void assertCoordinatorTopicsAreComplete(Admin admin) throws Exception {
        for (String topic : List.of("__consumer_offsets", "__transaction_state")) {
            assertThat(ClusterProcesses.describe(admin, topic).partitions())
                    .hasSize(50)
                    .allSatisfy(it -> assertThat(it.isr()).hasSize(3));
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            Config config = get(admin.describeConfigs(List.of(resource)).all()).get(resource);
            assertThat(config.get("min.insync.replicas").value()).isEqualTo("2");
            assertThat(config.get("unclean.leader.election.enable").source())
                    .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
        }
    }

    @Test
    void threeNodesAreOneClusterAndOutliveTheirController() throws Exception {
        try (EagerClient client = new EagerClient(cluster.bootstrap());
                Admin admin = cluster.admin()) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node);
            }
            allThere(1, 2, 3);
            cluster.eventually(() -> assertCoordinatorTopicsAreComplete(admin));
            assertThat(client.stop()).isPositive();
        }

        int controller;
        try (Admin admin = cluster.admin(1)) {
            create(admin, "t", 3, 3);
            controller = controller(admin);
            QuorumInfo quorum = get(admin.describeMetadataQuorum().quorumInfo());
            assertThat(quorum.voters())
                    .extracting(QuorumInfo.ReplicaState::replicaId)
                    .containsExactly(1, 2, 3);
            assertThat(quorum.leaderId()).isEqualTo(controller);
            assertThat(quorum.leaderEpoch()).isPositive();
        }
        // Every node describes it alike, wherever it was created.
        for (int node = 1; node <= 3; node++) {
            try (Admin admin = cluster.admin(node)) {
                cluster.eventually(
                        () -> assertThat(ClusterProcesses.describe(admin, "t").partitions())
                                .hasSize(3)
                                .allSatisfy(it -> assertThat(it.isr()).hasSize(3))
                                .extracting(it -> it.leader().id())
                                .containsExactlyInAnyOrder(1, 2, 3));
                assertThat(controller(admin)).isEqualTo(controller);
                assertThat(get(admin.describeMetadataQuorum().quorumInfo()).leaderId())
                        .isEqualTo(controller);
            }
        }

        cluster.kill(controller);
        String after;
        int[] others = new TreeSet<>(List.of(1, 2, 3))
                .stream()
                        .filter(it -> it != controller)
                        .mapToInt(Integer::intValue)
                        .toArray();
        try (Admin admin = cluster.admin(others)) {
            List<String> created = new ArrayList<>(); // a request that was given up on may have been carried out
            cluster.eventually(() -> {
                String name = "after-" + System.nanoTime();
                create(admin, name, 2, 2);
                created.add(name);
            });
            after = created.get(0);
            cluster.eventually(
                    () -> assertThat(ClusterProcesses.describe(admin, "t").partitions())
                            .allSatisfy(it -> {
                                assertThat(it.leader().id()).isNotEqualTo(controller);
                                assertThat(it.isr()).extracting(Node::id).doesNotContain(controller);
                            }));
            assertThat(controller(admin)).isNotEqualTo(controller);
        }

        cluster.start(controller);
        allThere(1, 2, 3);
        try (Admin admin = cluster.admin(controller)) {
            assertThat(ClusterProcesses.describe(admin, after).partitions()).hasSize(2);
        }
    }

    @Test
    void oneNodeBecomesThreeWithoutLosingData() throws Exception {
        // Alone, without a cluster setting.
        cluster.start(1, "cluster.listener", "", "cluster.secret", "", "controller.quorum.bootstrap.servers", "");
        String clusterId;
        try (Admin admin = cluster.admin(1)) {
            cluster.eventually(() -> assertThat(nodes(admin)).containsExactly(1));
            create(admin, "before", 2, 1);
            EagerClient client = new EagerClient(cluster.address(1));
            cluster.eventually(() -> assertThat(ClusterProcesses.describe(admin, "__consumer_offsets")
                            .partitions())
                    .isNotEmpty());
            assertThat(client.stop()).isPositive();
            clusterId = get(admin.describeCluster().clusterId());
        }
        cluster.stop(1);

        cluster.start(1);
        allThere(1);
        try (EagerClient client = new EagerClient(cluster.address(1));
                Admin admin = cluster.admin()) {
            cluster.start(2);
            cluster.start(3);
            allThere(1, 2, 3);
            cluster.eventually(() -> assertCoordinatorTopicsAreComplete(admin));
            assertThat(client.stop()).isPositive();
        }
        try (Admin admin = cluster.admin(3)) {
            assertThat(get(admin.describeCluster().clusterId())).isEqualTo(clusterId);
            assertThat(ClusterProcesses.describe(admin, "before").partitions()).hasSize(2);
            cluster.eventually(() -> assertThat(
                            get(admin.describeMetadataQuorum().quorumInfo()).voters())
                    .extracting(QuorumInfo.ReplicaState::replicaId)
                    .containsExactly(1, 2, 3));
            create(admin, "wide", 3, 3);
            assertThat(ClusterProcesses.describe(admin, "wide").partitions()).hasSize(3);
        }
    }
}
