// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.cluster.MembershipAdapter;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.config.ListenerConfig;
import com.hazelcast.core.HazelcastInstance;
import io.tailrace.broker.trust.BusTransport;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.broker.trust.OlderNodes;
import io.tailrace.support.FreePorts;
import io.tailrace.support.LogLines;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The membership port and the event bus disconnect a peer that does not authenticate as a node, and keep real nodes. */
@Tag("cluster")
class StrangersTest {

    private static final String HOST = "127.0.0.1";
    private static final int TIMEOUT_S = 60;

    private static final String SILENT = "";
    private static final String BEGINS_A_HANDSHAKE = "\u0016";
    private static final String PLAIN = "GET / HTTP/1.1\r\n\r\n";

    private final LogLines log = new LogLines("io.tailrace.broker").withInfo();
    private final NodeTls tls = NodeTls.of("a secret of the test", NodeTls.Mode.REQUIRED);
    private final OlderNodes older = new OlderNodes(tls, List.of());

    @AfterEach
    void stopListening() {
        log.close();
    }

    private HazelcastInstance member(int node, int port, List<String> members, Queue<Integer> lost) {
        MembershipConfig config = new MembershipConfig(node, "strangers", HOST, HOST, port, members);
        MembershipAdapter losses = new MembershipAdapter() {
            @Override
            public void memberRemoved(MembershipEvent event) {
                lost.add(event.getMember().getAddress().getPort());
            }
        };
        return HazelcastMembership.join(
                HazelcastMembership.configure(config).addListenerConfig(new ListenerConfig(losses)), tls, older);
    }

    private static <T> T done(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(TIMEOUT_S, TimeUnit.SECONDS);
    }

    @Test
    void areHungUpOnWithOneLineWhileNodesStay() throws Exception {
        List<Integer> ports = List.of(FreePorts.one(), FreePorts.one());
        int busPort = FreePorts.one();
        List<String> members = ports.stream().map(port -> HOST + ":" + port).toList();
        Queue<Integer> lost = new ConcurrentLinkedQueue<>();
        Vertx vertx = Vertx.builder()
                .withTransport(new BusTransport(tls, older, busPort, to -> to.getPort() == busPort))
                .build();
        NetClient client = vertx.createNetClient(); // Vert.x closes the connections of an unreferenced client
        HazelcastInstance one = member(1, ports.get(0), members, lost);
        HazelcastInstance other = member(2, ports.get(1), members, lost);
        try {
            done(vertx.createNetServer()
                    .connectHandler(socket -> socket.handler(socket::write))
                    .listen(busPort, HOST));
            NetSocket node = done(client.connect(busPort, HOST));

            List<Socket> strangers = List.of(
                    say(ports.get(0), SILENT),
                    say(ports.get(0), BEGINS_A_HANDSHAKE),
                    say(ports.get(0), PLAIN),
                    say(busPort, SILENT),
                    say(busPort, BEGINS_A_HANDSHAKE),
                    say(busPort, PLAIN));
            for (Socket stranger : strangers) {
                assertHungUp(stranger);
            }

            await().atMost(TIMEOUT_S, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(strangers).allSatisfy(stranger -> assertThat(log.messages().stream()
                                    .filter(line -> line.startsWith("refused ")
                                            && line.contains(":" + stranger.getLocalPort() + " at ")))
                            .hasSize(1)));
            assertThat(lost).isEmpty();
            assertThat(one.getCluster().getMembers()).hasSize(2);
            Promise<Buffer> echo = Promise.promise();
            node.handler(echo::tryComplete);
            done(node.write("still here"));
            assertThat(done(echo.future())).hasToString("still here");
        } finally {
            other.shutdown();
            one.shutdown();
            done(client.close());
            done(vertx.close());
        }
    }

    private static Socket say(int port, String text) throws IOException {
        Socket socket = new Socket(HOST, port);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    /** Closed, or reset. */
    private static void assertHungUp(Socket stranger) throws IOException {
        stranger.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TIMEOUT_S));
        try {
            stranger.getInputStream().readAllBytes();
        } catch (java.net.SocketException reset) {
            assertThat(reset).hasMessageContaining("reset");
        }
    }
}
