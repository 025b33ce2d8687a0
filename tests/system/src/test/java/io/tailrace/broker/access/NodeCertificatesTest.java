// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ClusterConfig;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerSecret;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.broker.tls.TlsEngine;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TlsEngines;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Certificates of an operator between nodes, as they are set in a file. */
@Tag("cluster")
@ParameterizedClass
@MethodSource(TlsEngines.ALL)
class NodeCertificatesTest {

    private static final String SECRET = "a secret of the test";

    @Parameter
    TlsEngine engine;

    @TempDir
    Path dir;

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() throws Exception {
        done(vertx.close());
    }

    private static <T> T done(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private NodeTls tls(Path... stores) {
        ClusterConfig config = config(stores);
        return NodeTls.of(
                config.secret(),
                config.acceptedSecret(),
                config.tls().mode(),
                engine,
                config.tls().certificates());
    }

    private static ClusterConfig config(Path... stores) {
        Map<String, String> settings = new HashMap<>(
                Map.of("cluster.listener", "127.0.0.1:26999", "cluster.secret", SECRET, "cluster.tls", "required"));
        List<String> kinds = List.of("truststore", "keystore");
        for (int i = 0; i < stores.length; i++) {
            String begin = "listener.name.cluster.ssl." + kinds.get(i);
            settings.put(begin + ".location", stores[i].toString());
            settings.put(begin + ".type", "PKCS12");
            settings.put(begin + ".password", Certificates.PASSWORD);
        }
        return BrokerConfig.of(settings).cluster();
    }

    private PeerAddress start(NodeTls tls) throws Exception {
        PeerAddress address = new PeerAddress("127.0.0.1", FreePorts.one());
        PeerVerticle port = new PeerVerticle(address, new PeerSecret(SECRET), tls);
        port.serve(0, Future::succeededFuture);
        done(vertx.deployVerticle(port));
        return address;
    }

    private void assertReach(NodeTls one, NodeTls other) throws Exception {
        for (List<NodeTls> way : List.of(List.of(one, other), List.of(other, one))) {
            PeerAddress to = start(way.get(0));
            PeerVerticle from =
                    new PeerVerticle(new PeerAddress("127.0.0.1", FreePorts.one()), new PeerSecret(SECRET), way.get(1));
            done(vertx.deployVerticle(from));
            assertThat(done(from.call(to, 0, Buffer.buffer("x"), TIMEOUT.toMillis())))
                    .hasToString("x");
        }
    }

    /** First every node believes them, then every node shows its own: at no time do two nodes not know each other. */
    @Test
    void replaceThoseMadeOfTheSecretNodeByNode() throws Exception {
        Certificates certificates = new Certificates(dir);
        Path identity = certificates.identity("node");
        Path trust = certificates.trusting("trust", identity);
        NodeTls madeOfTheSecret = tls();
        NodeTls believes = tls(trust);
        NodeTls shows = tls(trust, identity);
        assertReach(madeOfTheSecret, believes);
        assertReach(believes, shows);
        assertReach(shows, shows);
    }

    @Test
    void areRenewedWhileTheNodeRuns() throws Exception {
        Certificates certificates = new Certificates(dir);
        Path old = certificates.identity("old");
        Path fresh = certificates.identity("fresh");
        Path both = certificates.trusting("both", old, fresh);
        NodeTls node = tls(both, old);
        NodeTls believesTheFreshOne = tls(certificates.trusting("one", fresh), fresh);
        assertThatThrownBy(() -> assertReach(node, believesTheFreshOne)).hasMessageContaining("refuses this node");
        node.renew(config(both, fresh).tls().certificates());
        assertReach(node, believesTheFreshOne);
        assertThatThrownBy(() -> node.renew(
                        config(certificates.trusting("none", old), fresh).tls().certificates()))
                .hasMessageContaining("does not believe its own certificate");
        assertReach(node, believesTheFreshOne);
    }

    @Test
    void thatTheNodeItselfWouldNotBelieveStopItsStart() throws Exception {
        Certificates certificates = new Certificates(dir);
        Path other = certificates.trusting("trust", certificates.identity("other"));
        Path identity = certificates.identity("node");
        assertThatThrownBy(() -> tls(other, identity))
                .hasMessageContaining("this node does not believe its own certificate");
    }
}
