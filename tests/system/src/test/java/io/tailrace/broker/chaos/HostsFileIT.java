// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.ClusterProcesses.Place;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Nodes know each other by names from a hosts file, which stand for loopback addresses that no interface lists. */
@Tag("cluster")
@EnabledOnOs(OS.LINUX)
class HostsFileIT {

    @TempDir
    Path dir;

    @Test
    void aRunningNodeFollowsAChangedLine() throws Exception {
        Path hosts = dir.resolve("hosts");
        List<String> prefix = List.of("env", "JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=" + hosts);
        List<Place> places = IntStream.of(1, 2)
                .mapToObj(id ->
                        new Place("127.0.0.1", FreePorts.one(), FreePorts.inARow(3), dir.resolve("data" + id), prefix))
                .toList();
        String first = "node1.test:" + places.getFirst().clusterPort();
        String second = "node2.test:" + places.getLast().clusterPort();
        try (ClusterProcesses cluster = new ClusterProcesses(dir, places);
                Admin admin = cluster.admin(1)) {
            write(hosts, "127.0.0.99");
            cluster.start(1, "cluster.listener", first, "controller.quorum.bootstrap.servers", first);
            cluster.eventually(
                    () -> assertThat(admin.describeCluster().nodes().get()).hasSize(1));

            write(hosts, "127.0.0.12");
            cluster.start(2, "cluster.listener", second, "controller.quorum.bootstrap.servers", first);

            cluster.eventually(
                    () -> assertThat(admin.describeCluster().nodes().get()).hasSize(2));
            NewTopic topic =
                    new NewTopic("orders", Map.of(0, List.of(2, 1))).configs(Map.of("min.insync.replicas", "2"));
            createTopics(admin, topic);
            try (var producer = StockClients.at(cluster.address(1)).stringProducer()) {
                assertThat(producer.send(new ProducerRecord<>("orders", "copied by node 1"))
                                .get()
                                .offset())
                        .isZero();
            }
        }
    }

    private static void write(Path hosts, String addressOfSecond) throws IOException {
        String lines = "127.0.0.1 localhost\n127.0.0.11 node1.test\n" + addressOfSecond + " node2.test\n";
        Files.move(
                Files.writeString(hosts.resolveSibling("hosts.new"), lines),
                hosts,
                StandardCopyOption.REPLACE_EXISTING);
    }
}
