// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.ElectionType;

/** The cluster of the page's model: three nodes with storage, and two gateways without. Node 1 serves the backend, and never stops. */
final class ModelCluster implements AutoCloseable {

    private static final int STORING = 3;
    private static final int NODES = 5;

    private final ClusterProcesses nodes;
    private final List<String> settings;
    private final List<String> jvmFlags = new ArrayList<>(NodeJvm.SMALL);
    private final int firstPort = FreePorts.inARow(NODES);
    private int faults;

    ModelCluster(Path dir, List<String> settings, String jvmFlag) throws IOException {
        this.jvmFlags.add(jvmFlag);
        this.nodes = new ClusterProcesses(dir, NODES);
        this.settings = settings;
    }

    /** Starts the nodes that do not run, and waits until all are ready. */
    void start() throws IOException {
        String voters = IntStream.rangeClosed(1, STORING)
                .mapToObj(node -> "127.0.0.1:" + nodes.clusterPort(node))
                .collect(Collectors.joining(","));
        for (int node = 1; node <= NODES; node++) {
            if (!nodes.isRunning(node)) {
                List<String> all = new ArrayList<>(settings);
                all.addAll(List.of("controller.quorum.bootstrap.servers", voters));
                all.addAll(List.of("http.port", Integer.toString(port(node))));
                all.addAll(List.of("node.storage", node <= STORING ? "partitions" : "none"));
                all.addAll(List.of("transaction.state.log.num.partitions", "3"));
                nodes.start(node, NodeJvm.tailrace(jvmFlags), all.toArray(String[]::new));
            }
        }
        nodes.eventually(() -> {
            for (int node = 1; node <= NODES; node++) {
                assertThat(Http.get(web(node) + "readyz").statusCode()).isEqualTo(200);
            }
        });
    }

    /**
     * Ends a gateway and a node that leads partitions, starts both again, and returns the leaderships. Successive calls
     * go through all combinations of stops and kills.
     */
    synchronized void disturb() throws IOException {
        int gateway = STORING + 1 + (faults + faults / 4) % 2;
        int leader = 2 + faults % 2;
        if (faults % 2 == 1) {
            nodes.kill(gateway);
        }
        if (faults % 4 == 0 || faults % 4 == 3) {
            nodes.kill(leader);
        }
        faults++;
        nodes.stopTogether(gateway, leader).join();
        start();
        try (Admin admin = nodes.admin(1)) {
            nodes.eventually(() -> {
                var names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                        .names()
                        .get();
                assertThat(admin.describeTopics(names).allTopicNames().get().values())
                        .flatMap(topic -> topic.partitions())
                        .allMatch(it -> it.isr().size() == it.replicas().size());
                admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
            });
        }
    }

    /** Waits until all nodes know a new user. */
    void awaitLogin(String credentials) {
        String login = "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
        nodes.eventually(() -> {
            for (int node = 1; node <= NODES; node++) {
                var request = HttpRequest.newBuilder(URI.create(web(node) + "v1/admin/topics"));
                assertThat(Http.send(request.header("authorization", login)).statusCode())
                        .isEqualTo(200);
            }
        });
    }

    synchronized int faults() {
        return faults;
    }

    StockClients clients() {
        return StockClients.at(nodes.address(1));
    }

    String web(int node) {
        return "http://127.0.0.1:" + port(node) + "/";
    }

    List<String> gateways() {
        return IntStream.rangeClosed(STORING + 1, NODES).mapToObj(this::web).toList();
    }

    private int port(int node) {
        return firstPort + node - 1;
    }

    String outputs() {
        return nodes.outputs();
    }

    @Override
    public void close() {
        nodes.close();
    }
}
