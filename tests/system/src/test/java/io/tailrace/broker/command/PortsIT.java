// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static io.tailrace.broker.command.PortSetups.SETTING;
import static io.tailrace.broker.command.PortSetups.load;
import static io.tailrace.broker.command.PortSetups.settings;
import static io.tailrace.broker.command.PortSetups.variables;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tailrace.broker.Broker;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.access.Certificates;
import io.tailrace.broker.command.PortSetups.Defaults;
import io.tailrace.broker.command.PortSetups.Protection;
import io.tailrace.broker.command.PortSetups.Result;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.gateway.PollingClient;
import io.tailrace.broker.gateway.RawSocket;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.broker.gateway.TokenIssuer;
import io.tailrace.broker.gateway.TokenRulesIT;
import io.tailrace.schemas.registry.RegistryApi;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A caller without credentials tries each port of a real node: with each protection of the Kafka listener, and with each
 * set of defaults. {@link PortDefaultsTest} has all their combinations.
 */
@Tag("cluster")
@Timeout(300)
final class PortsIT {

    /** The routes that serve everybody: probes, the browser client, and metrics, which have their own rule. */
    private static final Pattern PUBLIC = Pattern.compile("/(healthz|readyz|metrics|[a-z-]+\\.(js|d\\.ts))");

    private static final List<String> SIGNS_OF_PROXIES = List.of(
            "HTTP/1.1|Forwarded: for=192.0.2.7",
            "HTTP/1.1|X-Forwarded-For: 127.0.0.1",
            "HTTP/1.1|X-Forwarded-Host: shop.example",
            "HTTP/1.1|X-Forwarded-Proto: https",
            "HTTP/1.1|X-Real-IP: 192.0.2.7",
            "HTTP/1.1|Via: 1.1 proxy",
            "HTTP/1.0|Connection: close");

    @TempDir
    static Path shared;

    private static Path identity;

    @BeforeAll
    static void createCertificate() throws Exception {
        identity = new Certificates(shared).identity("server");
    }

    static Stream<Arguments> table() throws Exception {
        Set<String> routes = TokenRulesIT.httpRoutes();
        assertThat(routes).contains("POST /v1/tokens").hasSizeGreaterThan(50);
        List<Arguments> rows = new ArrayList<>();
        for (Defaults defaults : Defaults.values()) {
            Map<String, String> variables = variables(defaults);
            for (Protection protection : Protection.values()) {
                if (defaults == Defaults.IMAGE || protection == Protection.NONE || protection == Protection.PASSWORD) {
                    rows.add(Arguments.of(defaults, protection, variables, routes));
                }
            }
        }
        return rows.stream();
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("table")
    void noPortGivesMoreThanTheKafkaListener(
            Defaults defaults,
            Protection protection,
            Map<String, String> variables,
            Set<String> routes,
            @TempDir Path dir)
            throws Exception {
        Map<String, String> settings = settings(defaults, protection, dir, identity);
        BrokerConfig config = load(defaults, variables, settings);
        try (BrokerFixture node = new BrokerFixture(config)) {
            String web = "http://127.0.0.1:" + node.broker().ports().get(Broker.HTTP);
            String registry = "http://127.0.0.1:" + config.http().registry().port();
            checkProbes(web, protection.http);
            checkReadWriteAndAdminister(web, registry, protection.http);
            checkWebSockets(web.replace("http:", "ws:"), protection.http);
            if (protection.http == Result.ASKED_TO_LOG_IN) {
                PollingClient page =
                        new PollingClient(List.of(node.broker().ports().get(Broker.HTTP)));
                page.send("{'type':'hello'}");
                assertThat(page.next("close").getInteger("close")).isEqualTo(4401);
            }
            if (protection.http == Result.CLOSED || protection.http == Result.ASKED_TO_LOG_IN) {
                List<String> ofRegistry = new RegistryApi(null, 0, () -> "").routes();
                checkRefused(web, routes, protection.http);
                checkRefused(web, ofRegistry, protection.http);
                checkRefused(registry, ofRegistry, protection.http);
            }
            assertThat(node.broker().ports().containsKey("CONTROLLER"))
                    .isEqualTo(protection.isOpen() || protection == Protection.RULES);
            assertThat(new Ports(config).describe(node.broker().ports()))
                    .hasSize(node.broker().ports().size() + 1)
                    .filteredOn(line -> line.contains("closed"))
                    .hasSize(protection.http == Result.CLOSED ? 2 : 0);
        }
    }

    /** The node sets nothing but its ports and folder. A node with a login serves the routes of {@link #PUBLIC} too. */
    @Test
    void aNodeWithoutALoginRefusesAProxyOnEveryRoute(@TempDir Path dir) throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir)) {
            String web = "http://127.0.0.1:" + node.httpPort();
            String[] proxied = {"x-forwarded-for", "192.0.2.7"};
            checkReadWriteAndAdminister(web, web, Result.SERVED);
            checkRefused(web, TokenRulesIT.httpRoutes(), Result.CLOSED, proxied);
            checkRefused(web, new RegistryApi(null, 0, () -> "").routes(), Result.CLOSED, proxied);
            assertThat(Http.get(web + "/metrics", proxied).statusCode()).isEqualTo(403);
            assertThat(Http.get(web + "/readyz", proxied).statusCode()).isEqualTo(200);

            String upgrade = " HTTP/1.1|Upgrade: websocket|Connection: upgrade|Sec-WebSocket-Version: 13"
                    + "|Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
            assertThat(statusOf(node, "GET /kafka" + upgrade)).isEqualTo(101);
            assertThat(statusOf(node, "GET /kafka" + upgrade + "|X-Forwarded-For: 192.0.2.7"))
                    .isEqualTo(403);
            CompletableFuture<Integer> closed = new CompletableFuture<>();
            Http.CLIENT
                    .newWebSocketBuilder()
                    .header(proxied[0], proxied[1])
                    .buildAsync(URI.create(web.replace("http:", "ws:") + "/v1/socket"), new WebSocket.Listener() {
                        @Override
                        public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
                            closed.complete(status);
                            return closed;
                        }
                    })
                    .get();
            assertThat(closed.get()).isEqualTo(4403);

            assertThat(statusOf(node, "GET /v1/topics HTTP/1.0")).isEqualTo(200);
            assertThat(SIGNS_OF_PROXIES).allSatisfy(sign -> assertThat(statusOf(node, "GET /v1/topics " + sign))
                    .isEqualTo(403));
        }
    }

    @Test
    void aNodeThatIsOpenedOnPurposeServesAProxy(@TempDir Path dir) throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir, SETTING, "none")) {
            assertThat(SIGNS_OF_PROXIES).allSatisfy(sign -> assertThat(statusOf(node, "GET /v1/topics " + sign))
                    .isEqualTo(200));
        }
    }

    /** @param head the first line and the headers, separated by bars */
    private static int statusOf(BrokerFixture node, String head) throws Exception {
        try (java.net.Socket socket = new java.net.Socket("127.0.0.1", node.httpPort())) {
            String request = head.replace("|", "\r\n") + "\r\nHost: localhost\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return Integer.parseInt(
                    new String(socket.getInputStream().readNBytes(12), StandardCharsets.UTF_8).substring(9));
        }
    }

    private static void checkProbes(String web, Result result) throws Exception {
        assertThat(Http.get(web + "/healthz").statusCode()).isEqualTo(200);
        assertThat(Http.get(web + "/readyz").statusCode()).isEqualTo(200);
        assertThat(Http.get(web + "/metrics").statusCode()).isEqualTo(result == Result.CLOSED ? 200 : status(result));
    }

    private static int status(Result result) {
        return switch (result) {
            case SERVED -> 200;
            case ASKED_TO_LOG_IN -> 401;
            case DENIED_BY_ACLS, CLOSED -> 403;
        };
    }

    private static void checkReadWriteAndAdminister(String web, String registry, Result result) throws Exception {
        assertThat(List.of(
                        send("POST", web + "/v1/admin/topics", "{'name':'orders'}"),
                        send("POST", web + "/v1/topics/orders/records", "{'value':'v'}"),
                        send("GET", web + "/v1/topics/orders/records?last=1", ""),
                        send("PUT", registry + "/config", "{'compatibility':'FULL'}"),
                        send("DELETE", web + "/v1/admin/topics/orders", "")))
                .allSatisfy(it -> assertThat(it.statusCode() == 201 ? 200 : it.statusCode())
                        .as(it.body())
                        .isEqualTo(status(result)));
    }

    private static void checkRefused(String port, Collection<String> routes, Result result, String... headers)
            throws Exception {
        for (String route : routes) {
            String[] words = route.split(" ", 2);
            // A polling client logs in with its first frame, as on a WebSocket.
            boolean isPolling = words[1].equals("/v1/socket");
            boolean logsInLater = isPolling && result == Result.ASKED_TO_LOG_IN;
            if (!logsInLater && !PUBLIC.matcher(words[1]).matches()) {
                HttpResponse<String> response = send(
                        words[0],
                        port + words[1].replaceAll(":\\w+|\\*|\\{\\w*}", "1") + (isPolling ? "?op=open" : ""),
                        "",
                        headers);
                assertThat(response.statusCode()).as(route).isEqualTo(status(result));
                if (result == Result.CLOSED && !words[0].equals("HEAD")) {
                    assertThat(response.body()).as(route).contains(SETTING);
                }
            }
        }
    }

    private static void checkWebSockets(String base, Result result) throws Exception {
        URI address = URI.create(base + "/v1/socket");
        if (result == Result.CLOSED) {
            // These frames follow the handshake at once. Without a client library, a missing one is the node's fault.
            try (RawSocket page = new RawSocket(address.getPort(), "Sec-WebSocket-Protocol: tailrace.v1.json")) {
                assertThat(page.message().json().getString("text")).contains(SETTING);
                assertThat(page.closeStatus()).isEqualTo(4403);
            }
        } else {
            try (Socket page = Socket.open(Http.CLIENT, address, "tailrace.v1.json")) {
                page.send("{\"type\":\"hello\"}");
                assertThat(page.next().getString("type"))
                        .isEqualTo(result == Result.ASKED_TO_LOG_IN ? "err" : "welcome");
            }
        }
        assertThat(TokenRulesIT.answersMetadata(URI.create(base + "/kafka"), "none"))
                .isEqualTo(result == Result.SERVED || result == Result.DENIED_BY_ACLS);
    }

    @Test
    void theHttpPortClosesWithTheLastListenerWithoutALogin(@TempDir Path dir) throws Exception {
        String withLogin = "SASL_PLAINTEXT://127.0.0.1:0";
        try (BrokerFixture node =
                BrokerFixture.start(dir, "node.id", "1", "listeners", "PLAINTEXT://127.0.0.1:0," + withLogin)) {
            String topics = node.web() + "v1/topics";
            assertThat(Http.get(topics).statusCode()).isEqualTo(200);
            try (Admin admin = node.admin()) {
                AlterConfigOp change =
                        new AlterConfigOp(new ConfigEntry("listeners", withLogin), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(
                                Map.of(new ConfigResource(ConfigResource.Type.BROKER, "1"), List.of(change)))
                        .all()
                        .get();
            }
            Eventually.await()
                    .untilAsserted(() -> assertThat(Http.get(topics).body()).contains(SETTING));
        }
    }

    @Test
    void aCertificateForTheKafkaListenerOpensTheHttpPortToo(@TempDir Path dir) throws Exception {
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        char[] password = Certificates.PASSWORD.toCharArray();
        keys.init(KeyStore.getInstance(identity.toFile(), password), password);
        try (BrokerFixture node = BrokerFixture.start(
                dir,
                "listeners",
                "SSL://127.0.0.1:0",
                "http.security.protocol",
                "ssl",
                "ssl.client.auth",
                "requested",
                "listener.name.ssl.ssl.client.auth",
                "required",
                "ssl.keystore.location",
                identity.toString(),
                "ssl.keystore.password",
                Certificates.PASSWORD,
                "ssl.truststore.location",
                identity.toString(),
                "ssl.truststore.password",
                Certificates.PASSWORD)) {
            HttpRequest request = HttpRequest.newBuilder(
                            URI.create("https://127.0.0.1:" + node.httpPort() + "/v1/topics"))
                    .build();
            for (boolean hasCertificate : List.of(true, false)) {
                SSLContext tls = SSLContext.getInstance("TLS");
                tls.init(
                        hasCertificate ? keys.getKeyManagers() : null,
                        InsecureTrustManagerFactory.INSTANCE.getTrustManagers(),
                        null);
                try (HttpClient client = HttpClient.newBuilder().sslContext(tls).build()) {
                    assertThat(client.send(request, HttpResponse.BodyHandlers.ofString())
                                    .statusCode())
                            .isEqualTo(hasCertificate ? 200 : 403);
                }
            }
        }
    }

    @Test
    void theImageAdmitsLocalPagesAndProgramsButNoPageWithAForeignName(@TempDir Path dir) throws Exception {
        Map<String, String> settings = settings(Defaults.IMAGE, Protection.NONE, dir, identity);
        settings.put("http.allowed.origins", "http://listed.example");
        settings.put("advertised.listeners", "CLIENT://own.example:9092");
        Broker node = BrokerFixture.await(Broker.start(load(Defaults.IMAGE, variables(Defaults.IMAGE), settings)));
        // Each row has the status, the request, its Host, and further headers.
        String rows =
                """
                200|GET /v1/topics|localhost:8080|Origin: http://localhost:8000
                403|GET /v1/admin/topics|localhost:8080|Origin: http://localhost:8000
                403|GET /v1/topics|192.0.2.1:8080|Origin: http://localhost:8000
                403|GET /v1/topics|localhost:8080|Origin: http://other.example
                403|DELETE /v1/admin/topics/g|other.example:8080|Origin: http://other.example:8080
                403|POST /v1/socket?op=open|other.example|Origin: http://other.example
                403|GET /kafka|other.example|Origin: http://other.example|Upgrade: websocket|Connection: upgrade
                403|GET /subjects|other.example|Accept-Language: en
                403|GET /v1/topics|other.example.|User-Agent: Mozilla/5.0 (KHTML, like Gecko)
                403|GET /v1/topics|127.0.0.1.local.example|Accept-Language: en
                200|GET /v1/admin/topics|tailrace-http.shop:8080|User-Agent: curl
                200|GET /v1/admin/topics|other.example|Accept-Language: *|Sec-Fetch-Mode: cors
                200|GET /v1/admin/topics|ingress.example|Origin: https://ingress.example
                200|GET /v1/admin/topics|tailrace:8080|Origin: http://tailrace:8080
                200|GET /v1/admin/topics|tailrace.shop.svc.cluster.local|Accept-Language: en
                200|GET /v1/admin/topics|192.0.2.1:8080|Accept-Language: en
                200|GET /v1/admin/topics|[2001:db8::1]:8080|Accept-Language: en
                200|GET /v1/admin/topics|own.example:8080|Origin: http://own.example:8080
                200|GET /v1/admin/topics|listed.example|Accept-Language: en
                """;
        try {
            for (String row : rows.lines().toList()) {
                String[] cells = row.split("\\|", 3);
                try (java.net.Socket socket =
                        new java.net.Socket("127.0.0.1", node.ports().get(Broker.HTTP))) {
                    String request = cells[1] + " HTTP/1.1\r\nHost: " + cells[2].replace("|", "\r\n") + "\r\n\r\n";
                    socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
                    assertThat(socket.getInputStream().readNBytes(12))
                            .asString()
                            .as(row)
                            .isEqualTo("HTTP/1.1 " + cells[0]);
                }
            }
        } finally {
            BrokerFixture.await(node.stop());
        }
    }

    @Test
    void thePortForBrowsersServesOnlyRecordsAndOnlyForTokens(@TempDir Path dir) throws Exception {
        int port = FreePorts.one();
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        try (TokenIssuer issuer = TokenIssuer.of(BrokerFixture.start(
                        dir,
                        SETTING,
                        "basic",
                        "http.browser.port",
                        "" + port,
                        "http.development.topic",
                        "orders",
                        "listener.name.browser.ssl.keystore.location",
                        identity.toString(),
                        "listener.name.browser.ssl.keystore.password",
                        Certificates.PASSWORD));
                HttpClient client = HttpClient.newBuilder().sslContext(tls).build()) {
            issuer.broker().topic("orders", 1);
            String token = issuer.token("{'topics':['orders']}");
            String password =
                    "Basic " + Base64.getEncoder().encodeToString("backend:secret".getBytes(StandardCharsets.UTF_8));
            Set<String> routes = new TreeSet<>(TokenRulesIT.httpRoutes());
            routes.addAll(new RegistryApi(null, 0, () -> "").routes());
            routes.addAll(List.of("GET /rest/api/producerMsg?message=1", "GET /v1/stream/../admin/topics"));
            routes.remove("POST /v1/socket");
            for (String route : routes) {
                boolean isPublic = route.matches("(GET|HEAD) /")
                        || (PUBLIC.matcher(route.split(" ", 2)[1]).matches() && !route.endsWith("/metrics"));
                assertThat(call(client, port, route, password)).as(route).isEqualTo(isPublic ? 200 : 401);
                if (!isPublic && !route.matches("\\w+ /v1/(stream/|topics/:topic/[a-z/]+)")) {
                    assertThat(call(client, port, route, "Bearer " + token))
                            .as(route)
                            .isEqualTo(404);
                }
            }
            HttpRequest probe = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port))
                    .build();
            assertThat(client.send(probe, HttpResponse.BodyHandlers.ofString()))
                    .satisfies(it -> assertThat(it.statusCode()).isEqualTo(200))
                    .satisfies(it -> assertThat(it.body()).isEqualToIgnoringNewLines("ok"));
            assertThat(call(client, port, "POST /v1/topics/orders/records", "Bearer " + token))
                    .isEqualTo(200);
            assertThat(call(client, port, "POST /v1/topics/other/records", "Bearer " + token))
                    .isEqualTo(403);

            URI socket = URI.create("wss://127.0.0.1:" + port + "/v1/socket");
            for (boolean hasToken : List.of(true, false)) {
                try (Socket page = Socket.open(client, socket, "tailrace.v1.json")) {
                    page.send("{\"type\":\"hello\"" + (hasToken ? ",\"token\":\"" + token + "\"}" : "}"));
                    assertThat(page.next().getString("type")).isEqualTo(hasToken ? "welcome" : "err");
                }
            }
            assertThatThrownBy(() -> Socket.open(client, socket.resolve("/kafka"), "kafka"))
                    .hasStackTraceContaining("status code 403");
            client.shutdownNow();
        }
    }

    @Test
    void thePortForBrowsersNeedsALoginAndItsOwnNumber() {
        assertThatThrownBy(() -> BrokerConfig.of(Map.of("http.browser.port", "8080")))
                .hasMessageContainingAll(SETTING, "must differ from http.port");
        BrokerConfig config =
                BrokerConfig.of(Map.of(SETTING, "basic", "http.browser.port", "8081", "http.browser.host", "0.0.0.0"));
        assertThat(new Ports(config).describe(Map.of(Broker.HTTP, 8080)))
                .contains("8081 browsers on every interface: token, no TLS, no ACLs");
    }

    @Test
    void aStoreWithoutAKeyStopsOnlyANodeWithoutData(@TempDir Path dir) throws Exception {
        String[] settings = {
            "listeners",
            "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
            "ssl.keystore.location",
            new Certificates(shared).trusting("keyless", identity).toString(),
            "ssl.keystore.password",
            Certificates.PASSWORD
        };
        String cause = "keyless.p12: there is no private key";
        assertThatThrownBy(() -> BrokerFixture.start(dir, settings)).hasStackTraceContaining(cause);

        BrokerFixture.start(dir).close();
        try (BrokerFixture node = BrokerFixture.start(dir, settings)) {
            Eventually.await()
                    .untilAsserted(() ->
                            assertThat(Http.get(node.web() + "readyz").body()).contains("ok, but", cause));
        }
    }

    private static int call(HttpClient client, int port, String route, String authorization) throws Exception {
        String[] words = route.replaceAll(":\\w+|\\*|\\{\\w*}", "1").split(" ", 2);
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + words[1]))
                .headers("authorization", authorization, "content-type", "application/json")
                .method(
                        words[0],
                        HttpRequest.BodyPublishers.ofString(route.matches("POST .*/records") ? "{\"value\":1}" : ""))
                .build();
        return client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }

    private static HttpResponse<String> send(String method, String url, String json, String... headers)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url));
        return Http.send((headers.length == 0 ? request : request.headers(headers))
                .header("content-type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'))));
    }
}
