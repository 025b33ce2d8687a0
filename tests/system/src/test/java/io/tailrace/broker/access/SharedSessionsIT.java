// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Browsers resume their TLS sessions at the other node of a cluster. */
@Tag("cluster")
@EnabledOnOs(OS.LINUX)
final class SharedSessionsIT {

    private static final String HOST = "127.0.0.1";

    private final List<String> addresses = List.of(HOST + ":" + FreePorts.inARow(3), HOST + ":" + FreePorts.inARow(3));
    private final List<Integer> browserPorts = List.of(FreePorts.one(), FreePorts.one());

    @TempDir
    Path dir;

    @Test
    void aSessionResumesAtAnotherNodeAlsoAfterARollingRestart() throws Exception {
        Path identity = new Certificates(dir).identity("site");
        try (BrokerFixture first = start(1, identity);
                BrokerFixture second = start(2, identity)) {
            awaitSharing(first, second);
            assertThat(new Browser(browserPorts.getFirst()).resumesAt(browserPorts.getLast()))
                    .isTrue();
            assertThat(new Browser(browserPorts.getFirst()).resumesAt(second.httpPort()))
                    .isFalse();
            Browser ofFirst = new Browser(first.httpPort());
            Browser ofSecond = new Browser(second.httpPort());

            for (BrokerFixture node : List.of(second, first)) {
                node.restart();
                awaitSharing(first, second);
            }

            assertThat(ofFirst.resumesAt(second.httpPort())).isTrue();
            assertThat(ofSecond.resumesAt(first.httpPort())).isTrue();
        }
    }

    private BrokerFixture start(int id, Path identity) throws Exception {
        return BrokerFixture.startToRestart(
                dir.resolve("node" + id),
                "node.id",
                Integer.toString(id),
                "cluster.listener",
                addresses.get(id - 1),
                "cluster.secret",
                "the-secret-of-a-test-cluster",
                "cluster.voters",
                "1",
                "controller.quorum.bootstrap.servers",
                addresses.getFirst(),
                "controlled.shutdown.enable",
                "false",
                "http.authentication",
                "basic",
                "http.browser.port",
                browserPorts.get(id - 1).toString(),
                "listener.name.http.ssl.keystore.location",
                identity.toString(),
                "listener.name.browser.ssl.keystore.location",
                identity.toString(),
                "ssl.keystore.password",
                Certificates.PASSWORD);
    }

    /** On a busy machine, a node may serve before its first exchange has ended. */
    private static void awaitSharing(BrokerFixture one, BrokerFixture other) {
        Eventually.until(() -> new Browser(one.httpPort()).resumesAt(other.httpPort())
                && new Browser(other.httpPort()).resumesAt(one.httpPort()));
    }

    /** A client that has visited one port. It sees a certificate only in a full handshake. */
    private static final class Browser implements X509TrustManager {

        private final SSLContext tls = SSLContext.getInstance("TLS");
        private boolean sawCertificate;

        Browser(int port) throws Exception {
            tls.init(null, new TrustManager[] {this}, null);
            assertThat(resumesAt(port)).isFalse();
        }

        boolean resumesAt(int port) throws Exception {
            sawCertificate = false;
            // The JVM finds a session by the server's port, so all appear as one, as behind a load balancer.
            Socket plain = new Socket(HOST, port) {
                @Override
                public int getPort() {
                    return 443;
                }
            };
            try (Socket socket = tls.getSocketFactory().createSocket(plain, HOST, plain.getPort(), true)) {
                socket.setSoTimeout((int) Eventually.TIMEOUT.toMillis());
                socket.getOutputStream().write("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
                assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine())
                        .startsWith("HTTP/1.1");
            }
            return !sawCertificate;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {
            sawCertificate = true;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {
            throw new UnsupportedOperationException();
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
