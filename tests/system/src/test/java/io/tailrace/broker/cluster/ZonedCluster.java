// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Nodes with rack-aware assignment. In a layout such as "abcc", the Nth node is in the rack of the Nth letter. */
final class ZonedCluster implements AutoCloseable {

    /** A node repeats its last metrics for a second. */
    private static final long SCRAPE_CACHE_MS = 1_000;

    final ClusterProcesses nodes;
    final Admin admin;

    private final String layout;
    private final List<Integer> httpPorts = new ArrayList<>();

    ZonedCluster(Path dir, String layout, boolean followersServe, String... more) throws IOException {
        this.layout = layout;
        this.nodes = new ClusterProcesses(dir, layout.length());
        for (int node = 1; node <= layout.length(); node++) {
            httpPorts.add(FreePorts.one());
            List<String> settings = new ArrayList<>(List.of(
                    "broker.rack", rack(node),
                    "http.port", httpPorts.getLast().toString(),
                    "group.rack.aware.assignment.enable", "true",
                    "replica.selector.class",
                            followersServe ? "org.apache.kafka.common.replica.RackAwareReplicaSelector" : "",
                    "offsets.topic.num.partitions", "3",
                    "share.coordinator.state.topic.num.partitions", "3",
                    "group.consumer.heartbeat.interval.ms", "500",
                    "group.consumer.min.heartbeat.interval.ms", "500",
                    "group.share.heartbeat.interval.ms", "500",
                    "group.share.min.heartbeat.interval.ms", "500"));
            settings.addAll(List.of(more));
            nodes.start(node, settings.toArray(String[]::new));
        }
        this.admin = nodes.admin();
    }

    void awaitNodes() {
        nodes.eventually(() -> assertThat(admin.describeCluster().nodes().get(15, TimeUnit.SECONDS))
                .hasSize(layout.length()));
    }

    String rack(int node) {
        return layout.substring(node - 1, node);
    }

    String web(int node) {
        return "http://localhost:" + httpPorts.get(node - 1);
    }

    /** Returns when every node knows the topic. */
    void create(NewTopic topic) throws Exception {
        createTopics(admin, topic);
        for (int node = 1; node <= layout.length(); node++) {
            String url = web(node) + "/v1/admin/topics/" + topic.name();
            nodes.eventually(() -> assertThat(Http.get(url).statusCode()).isEqualTo(200));
        }
    }

    Socket page(int node) throws InterruptedException {
        Socket socket =
                Socket.open(Http.CLIENT, URI.create("ws://localhost:" + httpPorts.get(node - 1) + "/v1/socket"));
        socket.send(JsonObject.of("type", "hello", "name", "a test").encode());
        socket.next("welcome");
        return socket;
    }

    static void subscribe(Socket socket, String topic, Object from, int records) {
        JsonObject credit = JsonObject.of("records", records, "bytes", 1 << 30);
        socket.send(JsonObject.of("type", "sub", "id", 1, "topic", topic, "from", from, "credit", credit)
                .encode());
    }

    /** Returns the sum of the nodes' metrics for one cause. */
    long crossRackBytes(String cause) throws IOException, InterruptedException {
        String series = "tailrace_cross_rack_bytes_total{cause=\"" + cause + "\"} ";
        Thread.sleep(SCRAPE_CACHE_MS);
        long bytes = 0;
        for (int node = 1; node <= layout.length(); node++) {
            String line = Http.get(web(node) + "/metrics")
                    .body()
                    .lines()
                    .filter(it -> it.startsWith(series))
                    .findFirst()
                    .orElseThrow();
            bytes += (long) Double.parseDouble(line.substring(series.length()));
        }
        return bytes;
    }

    @Override
    public void close() {
        admin.close();
        nodes.close();
    }
}
