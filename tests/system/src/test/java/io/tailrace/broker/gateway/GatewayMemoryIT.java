// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each kind of client asks a small node for twice the memory that it has, while healthy clients get every record. */
@Tag("cluster")
@Timeout(300)
final class GatewayMemoryIT {

    private static final List<String> JVM = List.of(
            "-Xmx96m",
            "-XX:MaxDirectMemorySize=64m",
            "-XX:+UseSerialGC",
            "-XX:ActiveProcessorCount=2",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError");

    private static final int PORT = FreePorts.one();
    private static final String BASE = "http://127.0.0.1:" + PORT;

    private static NodeProcess node;
    private static HealthyClients healthy;

    private final List<AutoCloseable> crowd = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        node = NodeProcess.start(dir, JVM, "http.port", Integer.toString(PORT));
        StockClients kafka = StockClients.at(node.address());
        kafka.topic("wide", 96);
        healthy = new HealthyClients(kafka, Http.CLIENT, URI.create("ws://127.0.0.1:" + PORT + "/v1/socket"));
        assertThat(status()).contains("\"healthy\""); // later requests reuse this connection
    }

    @AfterAll
    static void stop() {
        node.close();
        healthy.close();
    }

    @AfterEach
    void theNodeRecovers() throws Exception {
        for (AutoCloseable client : crowd) {
            client.close();
        }
        eventually(() -> {
            assertThat(metric("utilization")).isLessThan(0.01);
            assertThat(metric("bytes{use=\"queues\"}")).isZero();
            assertThat(metric("bytes{use=\"reads\"}")).isZero();
            assertThat(status()).contains("\"healthy\"");
        });
        try (RawSocket page = new RawSocket(PORT)) {
            assertThat(page.answer().getFirst()).contains("101");
        }
        assertThat(node.output()).doesNotContain("MemoryError", "lack of direct memory");
    }

    @Test
    void webSocketsWithManySubscriptions() throws Exception {
        offerTwiceWhatFits(() -> subscribe(100));
    }

    @Test
    void eventStreams() throws Exception {
        offerTwiceWhatFits(() -> isAdmitted("/v1/topics/wide/records", 503));
    }

    /** Subscriptions take most of the memory first, so that hundreds of readers suffice. */
    @Test
    void liveReadsOfDurableStreams() throws Exception {
        String stream = "/v1/topics/answers/streams/a";
        eventually(() -> assertThat(Http.send(HttpRequest.newBuilder(URI.create(BASE + stream))
                                .header("content-type", "text/plain")
                                .PUT(HttpRequest.BodyPublishers.ofString("x")))
                        .statusCode())
                .isIn(200, 201));
        while (metric("utilization") < 0.8) {
            assertThat(subscribe(100)).isTrue();
        }
        offerTwiceWhatFits(() -> isAdmitted(stream + "?offset=-1&live=sse", 429));
    }

    @Test
    void uploadsThatNeverEnd() throws Exception {
        double refusals = metric("refusals_total");
        for (int i = 0; i < 70; i++) {
            RawSocket page = page();
            page.send(HealthyClients.HELLO);
        }
        for (AutoCloseable page : crowd) {
            try {
                ((RawSocket) page).send(RawSocket.TEXT, new byte[1 << 20]);
            } catch (SocketException refused) {
                page.close();
            }
        }
        eventually(() -> assertThat(metric("refusals_total")).isGreaterThan(refusals));
        healthy.exchange(3, 100);
    }

    @Test
    void stalledClients() throws Exception {
        List<RawSocket> stalled = new ArrayList<>();
        for (int i = 0; i < 130; i++) { // each could queue 256 KiB, and the limit is 16 MiB
            RawSocket page = page();
            page.send(HealthyClients.HELLO);
            page.send(HealthyClients.SUBSCRIBE);
            assertThat(next(page, "subbed", "err").getString("type")).isEqualTo("subbed");
            stalled.add(page);
        }
        for (int i = 0; i < 10; i++) {
            assertThat(isAdmitted("/v1/topics/news/records", 503)).isTrue();
        }

        List<String> sent = healthy.exchange(30, 200_000); // more than the kernel buffers

        assertThat(metric("bytes{use=\"queues\"}")).isBetween(1.0, 16.0 * (1 << 20));
        List<String> received = new ArrayList<>();
        while (received.size() < sent.size()) {
            next(stalled.getLast(), "data")
                    .getJsonArray("records")
                    .forEach(it -> received.add(((JsonObject) it).getString("value")));
        }
        assertThat(received.equals(sent)).as("a client continues from the log").isTrue();
    }

    private void offerTwiceWhatFits(Callable<Boolean> client) throws Exception {
        int admitted = 0;
        while (client.call()) {
            admitted++;
        }
        assertThat(admitted).isGreaterThan(5);
        for (int i = 0; i < admitted; i++) {
            client.call();
        }
        eventually(() -> {
            client.call(); // takes the place of any client that has timed out
            assertThat(status()).contains("clients-refused", "TAILRACE_HEAP");
        });
        healthy.exchange(5, 4_000);
    }

    private RawSocket page() throws IOException {
        RawSocket page = new RawSocket(PORT);
        crowd.add(page);
        return page;
    }

    /** Follows this many keys on a new WebSocket. Returns false after a retriable refusal. */
    private boolean subscribe(int keys) throws IOException {
        RawSocket page = page();
        if (!page.answer().getFirst().contains("101")) {
            assertThat(String.join("\n", page.answer())).contains("503", "retry-after");
            page.close();
            return false;
        }
        page.send(HealthyClients.HELLO);
        for (int id = 0; id < keys; id++) {
            page.send("{\"type\":\"sub\",\"id\":" + id + ",\"topic\":\"wide\",\"filter\":{\"key\":\"" + crowd.size()
                    + "-" + id + "\"},\"credit\":{\"records\":100,\"bytes\":65536}}");
        }
        boolean hasAll = true;
        for (int id = 0; id < keys; id++) {
            JsonObject reply = next(page, "subbed", "err");
            if (reply.containsKey("code")) {
                assertThat(reply.getString("code")).isEqualTo("unavailable");
                hasAll = false;
            }
        }
        return hasAll;
    }

    private static JsonObject next(RawSocket page, String... types) throws IOException {
        JsonObject frame = page.message().json();
        while (!List.of(types).contains(frame.getString("type"))) {
            frame = page.message().json();
        }
        return frame;
    }

    private boolean isAdmitted(String path, int refusal) throws IOException {
        java.net.Socket socket = new java.net.Socket("127.0.0.1", PORT);
        crowd.add(socket);
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(US_ASCII));
        String status = new String(socket.getInputStream().readNBytes(12), US_ASCII);
        if (status.endsWith("200")) {
            return true;
        }
        assertThat(status).endsWith(" " + refusal);
        socket.close();
        return false;
    }

    private static String status() throws Exception {
        return Http.get(BASE + "/v1/admin/status").body();
    }

    private static double metric(String name) throws Exception {
        String prefix = "tailrace_gateway_memory_" + name + " ";
        return Http.get(BASE + "/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length())))
                .findFirst()
                .orElseThrow();
    }
}
