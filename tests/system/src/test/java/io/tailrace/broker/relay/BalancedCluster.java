// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.access.Certificates;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;

/**
 * Up to five node processes behind HAProxy, which listens on 127.0.0.1 and sends PROXY headers. Node N listens on
 * 127.0.0.1N. Neither HAProxy nor a running node is reconfigured when nodes come and go.
 */
public final class BalancedCluster implements AutoCloseable {

    private static final int MAX_NODES = 5;

    public final ClusterProcesses nodes;

    private final Path dir;
    private final int namePort = FreePorts.one();
    private final int httpPort = FreePorts.one();

    /** The bootstrap port. Node N has this port plus N. */
    private final int basePort = FreePorts.inARow(MAX_NODES + 1);

    private final Path identity;
    private final Process haproxy;

    public BalancedCluster(Path dir) throws Exception {
        this.dir = dir;
        this.nodes = new ClusterProcesses(dir, MAX_NODES);
        this.identity = new Certificates(dir).identity("kafka", 0, "dns:kafka.test,dns:*.kafka.test");
        byte[] certificate = KeyStore.getInstance(identity.toFile(), Certificates.PASSWORD.toCharArray())
                .getCertificate("kafka")
                .getEncoded();
        Files.writeString(
                authority(),
                "-----BEGIN CERTIFICATE-----\n" + Base64.getMimeEncoder().encodeToString(certificate)
                        + "\n-----END CERTIFICATE-----\n");
        Files.writeString(
                hosts(), "127.0.0.1 localhost kafka.test\n" + each(id -> "127.0.0.1 node-" + id + ".kafka.test"));
        String servers = each(id -> "  server node" + id + " 127.0.0.1" + id + " send-proxy-v2 check port " + basePort
                + " check-send-proxy inter 500 fall 1 rise 1");
        Path config = Files.writeString(
                dir.resolve("haproxy.cfg"),
                """
                defaults
                  mode tcp
                  balance roundrobin
                  option redispatch 1
                  retries 5
                  timeout connect 5s
                  timeout check 10s
                  timeout client 10m
                  timeout server 10m
                listen shared
                  bind 127.0.0.1:%d,127.0.0.1:%d-%d
                %s
                """
                        .formatted(namePort, basePort, basePort + MAX_NODES, servers));
        String program = Files.exists(Path.of("/usr/sbin/haproxy")) ? "/usr/sbin/haproxy" : "haproxy";
        Command.of(program, "-c", "-f", config.toString()).run().assertSuccess();
        this.haproxy = Command.of(program, "-db", "-f", config.toString()).start(dir.resolve("haproxy.log"));
    }

    private static String each(IntFunction<String> line) {
        return IntStream.rangeClosed(1, MAX_NODES).mapToObj(line).collect(Collectors.joining("\n", "", "\n"));
    }

    /** Starts nodes, and returns at once. */
    public void start(int... ids) throws IOException {
        for (int id : ids) {
            String host = "127.0.0.1" + id;
            nodes.start(
                    id,
                    "listeners",
                    "PLAINTEXT://%s,NAME://%s:%d,PORT://%s:%d"
                            .formatted(nodes.address(id), host, namePort, host, basePort),
                    "listener.security.protocol.map",
                    "PLAINTEXT:PLAINTEXT,NAME:SSL,PORT:PLAINTEXT",
                    "shared.listeners",
                    "NAME://node-{id}.kafka.test:%d,PORT://localhost:%d-%d"
                            .formatted(namePort, basePort + 1, basePort + MAX_NODES),
                    "shared.listeners.first.node.id",
                    "1",
                    "proxy.protocol.listeners",
                    "NAME,PORT",
                    "proxy.protocol.trusted.addresses",
                    "127.0.0.1",
                    "ssl.keystore.location",
                    identity.toString(),
                    "ssl.keystore.password",
                    Certificates.PASSWORD,
                    "http.host",
                    host,
                    "http.port",
                    Integer.toString(httpPort),
                    "offsets.topic.num.partitions",
                    "5",
                    "transaction.state.log.num.partitions",
                    "5",
                    "controller.quorum.bootstrap.servers",
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(it -> "127.0.0.1:" + nodes.clusterPort(it))
                            .collect(Collectors.joining(",")));
        }
    }

    public void awaitNodes(Admin admin, int count) {
        nodes.eventually(() -> assertThat(admin.describeCluster().nodes().get(10, TimeUnit.SECONDS))
                .hasSize(count));
    }

    public String byName() {
        return "kafka.test:" + namePort;
    }

    public String byPort() {
        return "localhost:" + basePort;
    }

    public String http(int id) {
        return "http://127.0.0.1" + id + ":" + httpPort;
    }

    /** Returns the nodes' certificate, as PEM. */
    public Path authority() {
        return dir.resolve("ca.pem");
    }

    private Path hosts() {
        return dir.resolve("hosts");
    }

    /** Wraps a command, so that it resolves the cluster's names in a mount namespace of its own. */
    public List<String> resolving(List<String> command) {
        List<String> all = new ArrayList<>(List.of(
                "unshare",
                "--map-root-user",
                "--mount",
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/hosts && exec \"$@\"",
                hosts().toString()));
        all.addAll(command);
        return all;
    }

    @Override
    public void close() {
        haproxy.destroyForcibly().onExit().join();
        nodes.close();
    }
}
