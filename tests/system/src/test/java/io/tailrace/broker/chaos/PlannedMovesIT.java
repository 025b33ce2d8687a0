// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.support.Command;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolling restarts, preferred elections and scaling cost producers without idempotence no record. It needs kcat, and cores
 * that are free enough to fence nobody.
 */
@Tag("cluster")
@Timeout(1800)
@RunsAlone
class PlannedMovesIT {

    private static final int ROUNDS = Integer.getInteger("tailrace.restarts", 5);
    private static final int PARTITIONS = 6;
    private static final int PER_SECOND = 300;
    private static final List<String> TOPICS = List.of("t", "defaults", "one");

    @TempDir
    Path dir;

    private ClusterProcesses cluster;
    private Admin admin;

    // The slowest acknowledgement of each election, and of the second before it.
    private final List<Long> duringElectionMs = new ArrayList<>();
    private final List<Long> atRestMs = new ArrayList<>();

    @BeforeEach
    void prepare() throws IOException {
        cluster = new ClusterProcesses(dir, 5);
        admin = cluster.admin(1, 2, 3);
    }

    @AfterEach
    void stop() {
        admin.close(Duration.ZERO);
        cluster.close();
    }

    @Test
    @EnabledIf(TestOptions.IS_FULL)
    void librdkafkaLosesAndRepeatsNoRecord() throws Exception {
        List<String> tailrace = NodeJvm.tailrace(NodeJvm.SMALL);
        try (RollingLoad load = begin(tailrace);
                KcatProducer defaults = new KcatProducer(dir, cluster.bootstrap(), "defaults");
                KcatProducer one = new KcatProducer(dir, cluster.bootstrap(), "one", "-X", "acks=1")) {
            for (int round = 0; round < ROUNDS; round++) {
                roll(tailrace, load);
            }
            System.out.println("planned moves: slowest acknowledgement in ms, at each election " + duringElectionMs
                    + ", and before it " + atRestMs);

            start(4, tailrace);
            start(5, tailrace);
            for (String topic : TOPICS) {
                cluster.eventually(() -> {
                    electPreferredLeaders();
                    assertThat(ClusterProcesses.describe(admin, topic).partitions())
                            .extracting(it -> it.leader().id())
                            .contains(4, 5);
                });
            }
            awaitInSync();
            TypedLine scale = TypedLine.run(cluster.address(1), new byte[0], "scale", "3");
            assertThat(scale.code()).as(scale.complaints()).isZero();
            cluster.stop(4);
            cluster.stop(5);
            awaitProgress(load);

            load.finish();
            System.out.println("planned moves: each stored once: " + defaults.finish(cluster, PARTITIONS)
                    + " records with the defaults, " + one.finish(cluster, PARTITIONS) + " with acks=1");
        }
    }

    @Test
    @EnabledIf(TestOptions.HAS_EARLIER)
    void anUpgradeAndADowngradeCostNoRecord() throws Exception {
        List<String> earlier = new ArrayList<>(List.of(Command.jdkTool("java")));
        earlier.addAll(NodeJvm.SMALL);
        earlier.addAll(List.of("-jar", TestOptions.upgradedJar()));
        try (RollingLoad load = begin(earlier)) {
            roll(NodeJvm.tailrace(NodeJvm.SMALL), load);
            roll(earlier, load);
            load.finish();
        }
    }

    private RollingLoad begin(List<String> tailrace) throws Exception {
        for (int node = 1; node <= 3; node++) {
            start(node, tailrace);
        }
        cluster.eventually(
                () -> assertThat(admin.describeCluster().nodes().get()).hasSize(3));
        for (String topic : TOPICS) {
            StockClients.createTopics(admin, new NewTopic(topic, PARTITIONS, (short) 3));
        }
        awaitInSync();
        return new RollingLoad(
                cluster.bootstrap(),
                IntStream.range(0, PARTITIONS)
                        .mapToObj(it -> new TopicPartition("t", it))
                        .toList(),
                PER_SECOND);
    }

    private void start(int node, List<String> tailrace) throws IOException {
        String founders = IntStream.rangeClosed(1, 3)
                .mapToObj(it -> "127.0.0.1:" + cluster.clusterPort(it))
                .collect(Collectors.joining(","));
        cluster.start(
                node,
                tailrace,
                "controller.quorum.bootstrap.servers",
                founders,
                "min.insync.replicas",
                "2",
                "offsets.topic.num.partitions",
                "3");
    }

    private void roll(List<String> tailrace, RollingLoad load) throws Exception {
        awaitProgress(load);
        for (int node = 1; node <= 3; node++) {
            cluster.stop(node);
            start(node, tailrace);
            awaitInSync();
            awaitProgress(load);
            atRestMs.add(awaitProgress(load));
            cluster.eventually(this::electPreferredLeaders);
            duringElectionMs.add(awaitProgress(load));
        }
    }

    private void electPreferredLeaders() throws Exception {
        admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
        assertThat(partitions()).allMatch(it -> it.replicas().getFirst().equals(it.leader()));
    }

    /** Waits for a second's records, and returns the slowest acknowledgement since the last call. */
    private long awaitProgress(RollingLoad load) {
        long before = load.acknowledgements();
        cluster.eventually(() -> assertThat(load.acknowledgements()).isGreaterThan(before + PER_SECOND));
        return Collections.max(load.latenciesMs());
    }

    private void awaitInSync() {
        cluster.eventually(() -> assertThat(partitions())
                .allMatch(it -> it.replicas().size() == 3 && it.isr().size() == 3));
    }

    private List<TopicPartitionInfo> partitions() {
        return TOPICS.stream()
                .flatMap(topic -> ClusterProcesses.describe(admin, topic).partitions().stream())
                .toList();
    }
}
