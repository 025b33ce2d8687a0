// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code listeners} is changed while the node runs, as {@code kafka-configs.sh} does it. */
@Timeout(120)
class ListenerChangesIT {

    private static final ConfigResource NODE = new ConfigResource(ConfigResource.Type.BROKER, "1");
    private static final String PROTOCOLS = "PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT";

    @TempDir
    Path dir;

    @Test
    void opensAndClosesListenersWithoutARestart() throws Exception {
        int first = FreePorts.one();
        int extra = FreePorts.one();
        String both = "PLAINTEXT://127.0.0.1:" + first + ",EXTRA://127.0.0.1:" + extra;
        try (BrokerFixture broker =
                BrokerFixture.start(dir, "node.id", "1", "listeners", "PLAINTEXT://127.0.0.1:" + first)) {
            set(first, Map.of("listener.security.protocol.map", PROTOCOLS, "listeners", both));
            awaitServed(extra);
            assertThat(nodes(first)).extracting(Node::port).containsExactly(first);

            set(extra, Map.of("listeners", "EXTRA://127.0.0.1:" + extra));
            awaitClosed(first);
            assertThat(nodes(extra)).extracting(Node::port).containsExactly(extra);

            broker.restart();
            awaitServed(extra);
            awaitClosed(first);

            alter(extra, List.of(new AlterConfigOp(new ConfigEntry("listeners", ""), OpType.DELETE)));
            awaitServed(first);
            awaitClosed(extra);
        }
    }

    @Test
    void refusesListenersThatTheNodeCannotOpen() throws Exception {
        int port = FreePorts.one();
        String own = "PLAINTEXT://127.0.0.1:" + port;
        try (BrokerFixture broker = BrokerFixture.start(dir, "node.id", "1", "listeners", own);
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            refused(broker, "EXTRA has no entry in listener.security.protocol.map", "listeners", own + ",EXTRA://:1");
            refused(
                    broker,
                    "cannot listen on SSL",
                    "listeners",
                    own + ",SSL://127.0.0.1:" + taken.getLocalPort(),
                    "listener.security.protocol.map",
                    "PLAINTEXT:PLAINTEXT,SSL:PLAINTEXT");
            refused(
                    broker,
                    "listener PLAINTEXT uses PLAINTEXT",
                    "listener.security.protocol.map",
                    "PLAINTEXT:SASL_PLAINTEXT");
            refused(broker, "[advertised.listeners]", "advertised.listeners", own);
            assertThat(nodes(port)).hasSize(1);
        }
    }

    private static void refused(BrokerFixture broker, String why, String... settings) {
        Map<String, String> changes = settings.length == 2
                ? Map.of(settings[0], settings[1])
                : Map.of(settings[0], settings[1], settings[2], settings[3]);
        assertThatThrownBy(() -> set(broker.port(), changes))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(why);
    }

    private static void set(int port, Map<String, String> settings) throws Exception {
        alter(
                port,
                settings.entrySet().stream()
                        .map(it -> new AlterConfigOp(new ConfigEntry(it.getKey(), it.getValue()), OpType.SET))
                        .toList());
    }

    private static void alter(int port, Collection<AlterConfigOp> changes) throws Exception {
        try (Admin admin = admin(port)) {
            admin.incrementalAlterConfigs(Map.of(NODE, changes)).all().get(30, TimeUnit.SECONDS);
        }
    }

    private static Admin admin(int port) {
        return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port));
    }

    private static Collection<Node> nodes(int port) throws Exception {
        try (Admin admin = admin(port)) {
            return admin.describeCluster().nodes().get(30, TimeUnit.SECONDS);
        }
    }

    private static void awaitServed(int port) {
        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(() -> nodes(port).size() == 1);
    }

    private static void awaitClosed(int port) {
        await().atMost(Duration.ofSeconds(60)).until(() -> isClosed(port));
    }

    private static boolean isClosed(int port) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return !socket.isConnected();
        } catch (ConnectException refused) {
            return true;
        }
    }
}
