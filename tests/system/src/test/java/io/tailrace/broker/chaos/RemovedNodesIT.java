// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.Causes;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.net.RawClient;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Container platforms remove nodes without notice, and start them again with old or wrong volumes. */
@Tag("cluster")
@RunsAlone
class RemovedNodesIT {

    private static final String[] SETTINGS = {
        "controlled.shutdown.wait.ms", "3600000", "offsets.topic.num.partitions", "2"
    };

    @TempDir
    Path dir;

    @Test
    void aNodeThatIsDownIsEmptiedAndReturnsAndTheLastNodeStops() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3);
                Admin admin = cluster.admin(1)) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, SETTINGS);
            }
            awaitNodes(cluster, admin, 3);
            createTopics(admin, new NewTopic("t", Map.of(0, List.of(3, 1), 1, List.of(2, 3))));
            cluster.stop(3);
            awaitNodes(cluster, admin, 2);

            assertThat(run(cluster, "scale", "2")).contains("Node 3 can be removed");
            assertThat(run(cluster, "nodes", "drain", "3")).contains("Node 3 can be removed");
            assertThat(replicas(admin)).containsOnly(1, 2);

            admin.unregisterBroker(3).all().get(60, TimeUnit.SECONDS);
            int printed = cluster.printed(3).size();
            cluster.start(3, SETTINGS);
            cluster.eventually(() -> assertThat(replicas(admin)).contains(3));
            cluster.eventually(() ->
                    assertThat(cluster.printed(3).stream().skip(printed)).anyMatch(it -> it.contains("node 3 serves")));

            cluster.kill(1);
            cluster.kill(2);
            cluster.stop(3);
            // The reason depends on whether the node has noticed that both processes have ended.
            assertThat(cluster.printed(3))
                    .anyMatch(it -> it.endsWith("lead its partitions: no controller responds")
                            || it.endsWith("stops without a handover, because most voters have stopped"));
        }
    }

    @Test
    @Causes(errors = "was taken out of the cluster")
    void aRunningObserverThatIsUnregisteredStopsAndJoinsAgain() throws Exception {
        String[] oneVoter = {"cluster.voters", "1", "cluster.begin.nodes", "1"};
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 2);
                Admin admin = cluster.admin(1)) {
            cluster.start(1, oneVoter);
            awaitNodes(cluster, admin, 1);
            cluster.start(2, oneVoter);
            cluster.eventually(() -> assertThat(cluster.printed(2)).anyMatch(it -> it.contains("node 2 serves")));

            assertThat(unregisterThroughItself(cluster, 2)).isEqualTo(Errors.NONE);

            cluster.awaitExit(2);
            assertThat(cluster.printed(2)).anyMatch(it -> it.contains("Node 2 was taken out of the cluster"));
            assertThat(admin.describeMetadataQuorum().quorumInfo().get().observers())
                    .as(cluster.outputs())
                    .isEmpty();
            cluster.start(2, oneVoter);
            awaitNodes(cluster, admin, 2);
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS) // it cannot suspend a process
    @Causes(errors = "was taken out of the cluster")
    void aHangingNodeThatIsUnregisteredStopsUnderAnotherController() throws Exception {
        String[] settings = {"cluster.begin.nodes", "3"};
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 4);
                Admin admin = cluster.admin(1, 2, 3)) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, settings);
            }
            awaitNodes(cluster, admin, 3);
            cluster.start(4, settings);
            cluster.eventually(() -> assertThat(cluster.printed(4)).anyMatch(it -> it.contains("node 4 serves")));
            cluster.pause(4);
            awaitNodes(cluster, admin, 3);
            try (Admin fresh = cluster.admin(1)) { // the other client may still ask the hanging node
                fresh.unregisterBroker(4).all().get(60, TimeUnit.SECONDS);
                cluster.stop(fresh.describeMetadataQuorum().quorumInfo().get().leaderId());
            }

            cluster.resume(4);

            cluster.awaitExit(4);
            assertThat(cluster.printed(4)).anyMatch(it -> it.contains("Node 4 was taken out of the cluster"));
        }
    }

    @Test
    void theMovesOffARemovedNodeAreListed() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3);
                Admin admin = cluster.admin(1)) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, "replica.move.max.bytes.per.second", "1024", "node.replacement.ms", "1000");
            }
            awaitNodes(cluster, admin, 3);
            createTopics(admin, new NewTopic("t", Map.of(0, List.of(1, 3))));
            try (var producer = new KafkaProducer<>(
                    Map.<String, Object>of("bootstrap.servers", cluster.address(1)),
                    new ByteArraySerializer(),
                    new ByteArraySerializer())) {
                for (int i = 0; i < 40; i++) {
                    producer.send(new ProducerRecord<>("t", new byte[500_000])).get(60, TimeUnit.SECONDS);
                }
            }

            cluster.kill(3);

            cluster.eventually(() -> assertThat(run(cluster, "reassignments")).containsPattern("(?m)^t +0 "));
        }
    }

    @Test
    @Causes(errors = "meets another cluster")
    void nodesOfTwoClustersAreNotReadyAndSayWhy() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 2)) {
            int port = FreePorts.one();
            String ready = "http://127.0.0.1:" + port + "/readyz";
            cluster.start(1, "cluster.begin.nodes", "1", "http.port", Integer.toString(port));
            cluster.start(2, "cluster.listener", "", "controller.quorum.bootstrap.servers", "");
            try (Admin admin = cluster.admin(2)) {
                awaitNodes(cluster, admin, 1);
            }
            cluster.eventually(() -> assertThat(Http.get(ready).statusCode()).isEqualTo(200));
            cluster.stop(2);

            cluster.start(2);

            cluster.eventually(() -> {
                HttpResponse<String> response = Http.get(ready);
                assertThat(response.statusCode()).isEqualTo(503);
                assertThat(response.body()).contains("but node 2 to cluster");
                assertThat(cluster.printed(2)).anyMatch(it -> it.contains("meets another cluster"));
            });
            cluster.kill(2);
            cluster.eventually(() -> assertThat(Http.get(ready).statusCode()).isEqualTo(200));
        }
    }

    /** An admin client sends the request to any node, also to the one that it removes. */
    private static Errors unregisterThroughItself(ClusterProcesses cluster, int node) throws IOException {
        try (RawClient client = new RawClient(Utils.getPort(cluster.address(node)))) {
            client.send(ApiKeys.UNREGISTER_BROKER, 0, 0, new UnregisterBrokerRequestData().setBrokerId(node));
            return Errors.forCode(client.receive(ApiKeys.UNREGISTER_BROKER, 0, 0, new UnregisterBrokerResponseData())
                    .errorCode());
        }
    }

    private static void awaitNodes(ClusterProcesses cluster, Admin admin, int count) {
        cluster.eventually(() -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                .hasSize(count));
    }

    private static List<Integer> replicas(Admin admin) {
        return ClusterProcesses.describe(admin, "t").partitions().stream()
                .flatMap(it -> it.replicas().stream())
                .map(Node::id)
                .toList();
    }

    private String run(ClusterProcesses cluster, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(NodeJvm.tailrace(NodeJvm.SMALL));
        command.addAll(List.of(arguments));
        command.addAll(List.of("-s", cluster.address(1)));
        Path output = dir.resolve("command");
        Process process = Command.of(command).start(output);
        try {
            assertThat(process.waitFor(120, TimeUnit.SECONDS))
                    .as(cluster.outputs())
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
            return Files.readString(output);
        } finally {
            process.destroy();
        }
    }
}
