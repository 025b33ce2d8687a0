// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.trust.NodeTls;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A peer without the cluster's secret, at the three ports that are for nodes. */
@Tag("cluster")
class StrangersIT {

    private static final String HOST = "127.0.0.1";

    /** Metadata log and replication, membership, control messages. */
    private static final int PORTS = 3;

    /** Before a handshake at the first of them, and its answer. */
    private static final String TLS = "TLS1";

    @TempDir
    Path dir;

    private final Vertx vertx = Vertx.vertx();
    private final NetClient client =
            vertx.createNetClient(); // Vert.x closes its connections when it is no longer referenced
    private ClusterProcesses nodes;

    @BeforeEach
    void start() throws Exception {
        nodes = new ClusterProcesses(dir, 2);
        nodes.start(1, "cluster.tls", "required");
        nodes.start(2, "cluster.tls", "required");
    }

    @AfterEach
    void stop() throws Exception {
        nodes.close();
        done(vertx.close());
    }

    private static <T> T done(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void areRefusedWithOneLineEachAndDisturbNoClient() throws Exception {
        try (Admin admin = nodes.admin()) {
            create(admin, "before");
            QuorumInfo before = quorum(admin);
            Map<String, String> tried = new HashMap<>();
            List<Socket> silent = new ArrayList<>();
            for (int i = 0; i < PORTS; i++) {
                int port = nodes.clusterPort(1) + i;
                Socket socket = new Socket(HOST, port);
                silent.add(socket);
                tried.put("silent at " + i, HOST + ":" + socket.getLocalPort());
                tried.put("plain at " + i, speak(port));
                tried.put("without certificate at " + i, encrypt(port, i == 0, new ClientSSLOptions()));
                NodeTls guessed = NodeTls.of("a guess", NodeTls.Mode.REQUIRED);
                ClientSSLOptions withKey = new ClientSSLOptions()
                        .setKeyCertOptions(
                                KeyCertOptions.wrap(guessed.client().settings().keys()));
                tried.put("with a wrong secret at " + i, encrypt(port, i == 0, withKey));
            }
            nodes.eventually(() -> {
                List<String> lines = nodes.printed(1);
                tried.forEach((who, address) -> assertThat(lines)
                        .as(who)
                        .filteredOn(line -> line.contains("refused") && line.contains(address))
                        .hasSize(1));
            });
            for (Socket socket : silent) {
                assertHungUp(socket);
            }
            create(admin, "after");
            QuorumInfo after = quorum(admin);
            assertThat(after.leaderId()).isEqualTo(before.leaderId());
            assertThat(after.leaderEpoch()).isEqualTo(before.leaderEpoch());
            assertThat(admin.describeCluster().nodes().get()).hasSize(2);
            for (int node = 1; node <= 2; node++) {
                assertThat(nodes.printed(node)).noneMatch(line -> line.contains("ERROR") || line.contains("fenced"));
            }
        }
    }

    private static void assertHungUp(Socket socket) throws IOException {
        try (socket) {
            socket.setSoTimeout(30_000);
            socket.getInputStream().readAllBytes();
        } catch (SocketException reset) {
            assertThat(reset).hasMessageContaining("reset");
        }
    }

    /** On both nodes: they have to reach each other for it. */
    private void create(Admin admin, String topic) {
        // An attempt that was given up may have been carried out.
        nodes.eventually(() -> {
            if (!admin.listTopics().names().get(30, TimeUnit.SECONDS).contains(topic)) {
                admin.createTopics(List.of(new NewTopic(topic, 1, (short) 2)))
                        .all()
                        .get(30, TimeUnit.SECONDS);
            }
        });
    }

    private static QuorumInfo quorum(Admin admin) throws Exception {
        return admin.describeMetadataQuorum().quorumInfo().get(30, TimeUnit.SECONDS);
    }

    /** @return from where */
    private String speak(int port) throws Exception {
        NetSocket socket = done(client.connect(port, HOST));
        done(socket.write("GET / HTTP/1.1\r\nhost: " + HOST + "\r\n\r\n"));
        return socket.localAddress().toString();
    }

    /**
     * Acts as a node until it has to authenticate.
     *
     * @param asks whether TLS must be announced to the port first
     * @return from where
     */
    private String encrypt(int port, boolean asks, ClientSSLOptions options) throws Exception {
        options.setTrustAll(true).setTrustOptions(null).setHostnameVerificationAlgorithm("");
        NetSocket socket = done(client.connect(port, HOST));
        String from = socket.localAddress().toString();
        if (asks) {
            Promise<Void> agreed = Promise.promise();
            Buffer heard = Buffer.buffer();
            socket.handler(part -> {
                if (heard.appendBuffer(part).toString().endsWith(TLS)) {
                    agreed.tryComplete();
                }
            });
            done(socket.write(Buffer.buffer().appendInt(TLS.length()).appendString(TLS)));
            done(agreed.future());
        }
        // In TLS 1.3 a rejected client learns of it after its own handshake, or never.
        socket.upgradeToSsl(options).onComplete(any -> {});
        return from;
    }
}
