// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.durable.StreamClient.JSON;
import static io.tailrace.broker.durable.StreamClient.offset;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades one node of three. It runs only if {@code -Dtailrace.earlier} names the jar of an earlier release with streams. */
@Tag("cluster")
@Timeout(900)
@EnabledIf(TestOptions.HAS_EARLIER)
final class StreamUpgradeIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final List<String> TOPICS = List.of("upgraded-leader", "earlier-leader");

    private final int[] ports = {FreePorts.one(), FreePorts.one(), FreePorts.one()};

    @Test
    void bothReleasesServeTheStreamsAndOffsetsOfBoth(@TempDir Path dir) throws Exception {
        List<String> earlier = new ArrayList<>(List.of(Command.jdkTool("java")));
        earlier.addAll(NodeJvm.SMALL);
        earlier.addAll(List.of("-jar", TestOptions.upgradedJar()));
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3);
                Admin admin = cluster.admin()) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, earlier, "http.port", Integer.toString(ports[node - 1]));
            }
            cluster.eventually(
                    TIMEOUT, () -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                            .hasSize(3));
            List<String> offsets = new ArrayList<>();
            for (String topic : TOPICS) {
                NewTopic created = new NewTopic(topic, Map.of(0, List.of(offsets.size() + 1)))
                        .configs(Map.of(StreamTopics.KEY, "true"));
                cluster.eventually(TIMEOUT, () -> createTopics(admin, created));
                StreamClient streams = new StreamClient(ports[2], topic);
                cluster.eventually(
                        TIMEOUT, () -> assertThat(streams.put("s", JSON, "").statusCode())
                                .isIn(200, 201));
                offsets.add(offset(
                        streams.post("s", JSON, Collections.nCopies(9_000, 0).toString())));
            }

            cluster.stop(1);
            cluster.start(1, "http.port", Integer.toString(ports[0]));

            for (int i = 0; i < TOPICS.size(); i++) {
                StreamClient upgraded = new StreamClient(ports[0], TOPICS.get(i));
                StreamClient other = new StreamClient(ports[2], TOPICS.get(i));
                cluster.eventually(
                        TIMEOUT,
                        () -> assertThat(upgraded.get("s").body().length()).isEqualTo(18_001));
                String next = offset(upgraded.post("s", JSON, "1", "if-match", offsets.get(i)));
                assertThat(other.post("s", JSON, "2", "if-match", next).statusCode())
                        .isEqualTo(204);
                String fresh = offset(upgraded.put("new", JSON, "1"));
                assertThat(other.post("new", JSON, "2", "if-match", fresh).statusCode())
                        .isEqualTo(204);
                for (StreamClient node : List.of(upgraded, other)) {
                    assertThat(node.get("s?offset=" + offsets.get(i)).body()).isEqualTo("[1,2]");
                    assertThat(node.get("new?offset=" + fresh).body()).isEqualTo("[2]");
                }
            }
        }
    }
}
