// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.access.Certificates;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** A node process with its HTTP port. */
record GatewayNode(ClusterProcesses cluster, int id, int port, boolean hasTls) {

    private static final SSLContext TLS = trustingAll();

    static final HttpClient HTTP = HttpClient.newBuilder()
            .sslContext(TLS)
            .version(HttpClient.Version.HTTP_1_1)
            .build();

    /**
     * Starts a node, and returns at once. The only node of a cluster opens no cluster ports.
     *
     * @param keyStore null for a port without TLS
     */
    static GatewayNode start(ClusterProcesses cluster, int id, List<String> command, Path keyStore, String... settings)
            throws IOException {
        int port = FreePorts.one();
        List<String> all = new ArrayList<>(List.of(settings));
        all.addAll(List.of("http.port", "" + port, "auto.leader.rebalance.enable", "false"));
        if (keyStore != null) {
            all.addAll(List.of("listener.name.http.ssl.keystore.location", keyStore.toString()));
            all.addAll(List.of("listener.name.http.ssl.keystore.password", Certificates.PASSWORD));
        }
        if (cluster.size() == 1) {
            all.addAll(
                    List.of("cluster.listener", "", "cluster.secret", "", "controller.quorum.bootstrap.servers", ""));
        }
        cluster.start(id, command, all.toArray(String[]::new));
        return new GatewayNode(cluster, id, port, keyStore != null);
    }

    /** Returns the command that starts a node with the launcher's own flags, then these, and then those of {@code tailrace.jvm}. */
    static List<String> launcher(String flags) {
        return List.of(
                "env",
                "TAILRACE_JVM_OPTS=" + flags + " " + System.getProperty("tailrace.jvm", ""),
                System.getProperty("tailrace.launcher", "../../bin/tailrace"));
    }

    private static SSLContext trustingAll() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    long pid() {
        return cluster.pid(id);
    }

    /** Returns a size from the status of the process, such as {@code VmRSS}. */
    long statusMib(String field) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid() + "/status")).stream()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
                .sum();
    }

    StockClients kafka() {
        return StockClients.at(cluster.address(id));
    }

    java.net.Socket connect() throws IOException {
        java.net.Socket socket =
                (hasTls ? TLS.getSocketFactory() : SocketFactory.getDefault()).createSocket("127.0.0.1", port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        return socket;
    }

    URI uri(String plainScheme, String path) {
        return URI.create(plainScheme + (hasTls ? "s" : "") + "://127.0.0.1:" + port + path);
    }

    HttpResponse<String> send(String method, String path, String body) throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri("http", path)).header("content-type", "application/json");
        return HTTP.send(
                request.method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the status of the whole cluster. */
    String status() throws Exception {
        return send("GET", "/v1/admin/status", "").body();
    }

    void awaitHealthy() {
        cluster.eventually(() -> assertThat(status()).contains("\"healthy\""));
    }

    /** Returns the sum of the metrics of the gateway's memory that begin with this text. They can be a second old. */
    double memory(String name) throws Exception {
        return send("GET", "/metrics", "")
                .body()
                .lines()
                .filter(line -> line.startsWith("tailrace_gateway_memory_" + name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .reduce(Double::sum)
                .orElseThrow();
    }

    /** Creates a topic that this node leads, and waits until the node knows it. */
    void createTopic(String name, int partitions, int replicas) throws Exception {
        List<Integer> nodes = IntStream.range(0, replicas)
                .mapToObj(i -> (id - 1 + i) % cluster.size() + 1)
                .toList();
        try (Admin admin = cluster.admin(id)) {
            cluster.eventually(
                    () -> assertThat(admin.describeCluster().nodes().get()).hasSize(cluster.size()));
            StockClients.createTopics(
                    admin,
                    new NewTopic(
                            name,
                            IntStream.range(0, partitions).boxed().collect(Collectors.toMap(it -> it, it -> nodes))));
        }
        cluster.eventually(
                () -> assertThat(send("GET", "/v1/topics", "").body()).contains('"' + name + '"'));
    }

    /** Asserts that no node of the cluster has ended, been fenced or run out of heap or buffers. */
    void assertUnharmed() throws IOException {
        for (int node = 1; node <= cluster.size(); node++) {
            assertThat(cluster.isRunning(node)).as(cluster::outputs).isTrue();
            assertThat(cluster.printed(node).stream()
                            .filter(Pattern.compile(
                                            "is fenced|heap space|DirectMemoryError|direct buffer memory|lack of direct memory|Too many open files")
                                    .asPredicate()))
                    .isEmpty();
        }
    }
}
