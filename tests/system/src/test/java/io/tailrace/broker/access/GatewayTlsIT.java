// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.tls.FailedHandshakes;
import io.tailrace.support.LogLines;
import io.tailrace.support.TlsEngines;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The port for browsers with a certificate of its own, which is renewed. */
@Timeout(120)
@ParameterizedClass
@MethodSource(TlsEngines.ALL)
final class GatewayTlsIT {

    private static final int TIMEOUT_S = 30;

    @TempDir
    static Path parent;

    @Parameter
    String engine;

    private static Path dir;

    private static BrokerFixture node;
    private static Path identity;
    private static SSLContext credulous;

    @BeforeParameterizedClassInvocation
    static void start(String engine) throws Exception {
        dir = Files.createDirectory(parent.resolve(engine));
        identity = dir.resolve("server.pem");
        Certificates certificates = new Certificates(dir);
        certificates.identity("first");
        certificates.identity("second");
        put("first");
        Path bob = certificates.identity("bob");
        node = BrokerFixture.start(
                dir.resolve("data"),
                "ssl.engine",
                engine,
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
                "listener.name.http.ssl.keystore.location",
                identity.toString(),
                "listener.name.ssl.ssl.keystore.location",
                identity.toString(),
                "listener.name.http.ssl.client.auth",
                "requested",
                "listener.name.http.ssl.truststore.location",
                certificates.trusting("server-trusts", bob).toString(),
                "listener.name.http.ssl.truststore.password",
                Certificates.PASSWORD,
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS");
        node.topic("texts", 1);
        credulous = SSLContext.getInstance("TLS");
        credulous.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        node.close();
    }

    private static void put(String name) throws Exception {
        Files.writeString(identity, pem(name));
    }

    private static String pem(String name) throws Exception {
        return Certificates.pem(dir.resolve(name + ".p12"));
    }

    private static HttpClient client() {
        return HttpClient.newBuilder().sslContext(credulous).build();
    }

    private static URI address(String scheme, String path) {
        return URI.create(scheme + "://127.0.0.1:" + node.httpPort() + path);
    }

    @Test
    void pagesAndStreamsComeByHttp2() throws Exception {
        try (HttpClient client = client();
                KafkaProducer<String, String> producer = node.textProducer()) {
            node.topic("streamed", 1);
            producer.send(new ProducerRecord<>("streamed", "k", "by a stream")).get();
            HttpResponse<String> topics = client.send(
                    HttpRequest.newBuilder(address("https", "/v1/topics")).build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(topics.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(topics.body()).contains("streamed");
            HttpResponse<String> withCookies = client.send(
                    HttpRequest.newBuilder(address("https", "/v1/topics"))
                            .header("cookie", "other-application=" + "a".repeat(15_000))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(withCookies.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(withCookies.statusCode()).isEqualTo(200);

            HttpResponse<java.io.InputStream> stream = client.send(
                    HttpRequest.newBuilder(address("https", "/v1/topics/streamed/records?from=earliest"))
                            .build(),
                    HttpResponse.BodyHandlers.ofInputStream());
            try (BufferedReader lines = new BufferedReader(new InputStreamReader(stream.body(), UTF_8))) {
                assertThat(lines.lines()
                                .filter(line -> line.contains("by a stream"))
                                .findFirst())
                        .isPresent();
            }
            client.shutdownNow();
        }
    }

    /** HAProxy sends this request without ALPN, and some versions of curl with it. */
    @Test
    void aHealthCheckMayUseHttp10() throws Exception {
        for (String[] protocols : new String[][] {{}, {"http/1.0"}}) {
            try (SSLSocket socket =
                    (SSLSocket) credulous.getSocketFactory().createSocket("127.0.0.1", node.httpPort())) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setApplicationProtocols(protocols);
                socket.setSSLParameters(parameters);
                socket.setSoTimeout(TIMEOUT_S * 1_000);
                socket.getOutputStream().write("GET /readyz HTTP/1.0\r\n\r\n".getBytes(UTF_8));
                assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine())
                        .isEqualTo("HTTP/1.0 200 OK");
            }
        }
    }

    @Test
    void aCertificateIdentifiesTheVisitor() throws Exception {
        KeyStore bob = KeyStore.getInstance(dir.resolve("bob.p12").toFile(), Certificates.PASSWORD.toCharArray());
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(bob, Certificates.PASSWORD.toCharArray());
        SSLContext asBob = SSLContext.getInstance("TLS");
        asBob.init(keys.getKeyManagers(), InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        assertThat(topics(credulous)).contains("texts");
        assertThat(topics(asBob)).as("bob has no rights").doesNotContain("texts");
    }

    private static String topics(SSLContext context) throws Exception {
        try (HttpClient client = HttpClient.newBuilder().sslContext(context).build()) {
            return client.send(
                            HttpRequest.newBuilder(address("https", "/v1/topics"))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }

    @Test
    void webSocketsOpenOnTheSamePort() throws Exception {
        BlockingQueue<String> heard = new LinkedBlockingQueue<>();
        try (HttpClient client = client();
                KafkaProducer<String, String> producer = node.textProducer()) {
            node.topic("pushed", 1);
            producer.send(new ProducerRecord<>("pushed", "k", "by a socket")).get();
            WebSocket socket = client.newWebSocketBuilder()
                    .subprotocols("tailrace.v1.json")
                    .buildAsync(address("wss", "/v1/socket"), new WebSocket.Listener() {
                        @Override
                        public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                            heard.add(text.toString());
                            from.request(1);
                            return null;
                        }
                    })
                    .get(TIMEOUT_S, TimeUnit.SECONDS);
            socket.sendText("{\"type\":\"hello\"}", true).join();
            socket.sendText(
                            "{\"type\":\"sub\",\"id\":1,\"topic\":\"pushed\",\"from\":\"earliest\",\"credit\":{\"records\":100,\"bytes\":9999}}",
                            true)
                    .join();
            await().atMost(TIMEOUT_S, TimeUnit.SECONDS)
                    .until(() -> heard.stream().anyMatch(frame -> frame.contains("by a socket")));
            socket.abort();
            client.shutdownNow();
        }
    }

    @Test
    void aPlainRequestGetsTheRightAddress() throws Exception {
        String there = "127.0.0.1:" + node.httpPort();
        assertThat(plain("GET /console/?q=1 HTTP/1.1\r\nHost: " + there + "\r\n\r\n"))
                .startsWith("HTTP/1.1 307")
                .contains("\r\nlocation: https://" + there + "/console/?q=1\r\n");
        assertThat(plain("POST /v1/topics HTTP/1.1\r\nHost: " + there + "\r\nContent-Length: 2\r\n\r\n{}"))
                .startsWith("HTTP/1.1 400")
                .endsWith("this port is encrypted: use https://" + there + "/v1/topics\n");
        assertThat(plain("GET /v1/socket HTTP/1.1\r\nHost: " + there + "\r\nUpgrade: websocket\r\n\r\n"))
                .startsWith("HTTP/1.1 400")
                .contains("use wss://" + there + "/v1/socket");
        assertThat(plain("GET / HTTP/1.1\r\nHost: a b\r\n\r\n"))
                .startsWith("HTTP/1.1 400")
                .contains("https://");
    }

    private static String plain(String request) throws Exception {
        try (Socket socket = new Socket("127.0.0.1", node.httpPort())) {
            socket.setSoTimeout(TIMEOUT_S * 1000);
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void aRenewedCertificateIsShownWithoutARestart() throws Exception {
        try (LogLines log = new LogLines("io.tailrace.broker.CertificateWatch")) {
            put("second");
            await().atMost(TIMEOUT_S, TimeUnit.SECONDS).untilAsserted(() -> {
                assertThat(shown(node.httpPort())).isEqualTo("CN=second");
                assertThat(shown(Integer.parseInt(node.address("SSL").split(":")[1])))
                        .isEqualTo("CN=second");
            });
            String whole = Files.readString(identity);
            String other = pem("first");
            Files.writeString(
                    identity,
                    whole.substring(0, whole.indexOf("-----BEGIN CERT"))
                            + other.substring(other.indexOf("-----BEGIN CERT")));
            await().atMost(TIMEOUT_S, TimeUnit.SECONDS).until(() -> log.messages().stream()
                    .anyMatch(line -> line.contains("the key is not that of the certificate")));
            assertThat(shown(node.httpPort())).isEqualTo("CN=second");

            new Certificates(dir).identity("expired", 100, "ip:127.0.0.1");
            put("expired");
            await().atMost(TIMEOUT_S, TimeUnit.SECONDS)
                    .until(() -> log.messages().stream().anyMatch(line -> line.contains("has expired")));
            assertThat(shown(node.httpPort())).isEqualTo("CN=second");

            put("first");
            await().atMost(TIMEOUT_S, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(shown(node.httpPort())).isEqualTo("CN=first"));
        }
    }

    @Test
    void eachPortLogsAFailedHandshakeWithItsClient() throws Exception {
        try (LogLines log = new LogLines(FailedHandshakes.class.getName()).withInfo()) {
            for (int port : List.of(
                    node.httpPort(), Integer.parseInt(node.address("SSL").split(":")[1]))) {
                try (SSLSocket socket = (SSLSocket) credulous.getSocketFactory().createSocket("127.0.0.1", port)) {
                    socket.setEnabledCipherSuites(new String[] {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"});
                    assertThatThrownBy(socket::startHandshake).isInstanceOf(IOException.class);
                }
            }
            await().atMost(TIMEOUT_S, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(String.join("\n", log.messages()))
                            .contains("the HTTP port: remote=127.0.0.1", "listener SSL: remote=127.0.0.1"));
        }
    }

    @Test
    void aCertificateWithoutAnAddressMakesTheNodeAdvertiseItsName() throws Exception {
        Certificates certificates = new Certificates(dir);
        Path named = certificates.identity("named", 0, "dns:localhost");
        try (BrokerFixture single = BrokerFixture.start(
                        dir.resolve("named"),
                        "ssl.engine",
                        engine,
                        "listeners",
                        "PLAINTEXT://127.0.0.1:0,SSL://localhost:0",
                        "ssl.keystore.location",
                        named.toString(),
                        "ssl.keystore.password",
                        Certificates.PASSWORD);
                Admin admin = Admin.create(Map.of(
                        "bootstrap.servers",
                        "localhost:" + single.address("SSL").split(":")[1],
                        "security.protocol",
                        "SSL",
                        "ssl.truststore.location",
                        certificates.trusting("trusts-named", named).toString(),
                        "ssl.truststore.password",
                        Certificates.PASSWORD))) {
            assertThat(admin.describeCluster().nodes().get())
                    .extracting(Node::host)
                    .containsExactly("localhost");
        }
    }

    private static String shown(int port) throws Exception {
        try (SSLSocket socket = (SSLSocket) credulous.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.startHandshake();
            X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            return certificate.getSubjectX500Principal().getName();
        }
    }
}
