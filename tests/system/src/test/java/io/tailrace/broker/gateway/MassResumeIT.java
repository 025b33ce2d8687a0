// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeProcess;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The subscribers of a key each lose their connections, miss messages, and resume at once, at a node with the default
 * heap. {@code -Dtailrace.full=true} is the full size.
 */
@Timeout(600)
@Tag("cluster")
final class MassResumeIT {

    private static final int CLIENTS = TestOptions.size(300, 10_000);
    private static final int PARTITIONS = 6;
    private static final int MISSED = 3;
    private static final int RECORDS_PER_REQUEST = 100;
    private static final String PADDING = " ".repeat(200);

    /** The limits of {@code bin/jvm/broker}. */
    private static final List<String> JVM = List.of(
            "-Xmx512m",
            "-XX:MaxDirectMemorySize=512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError");

    @TempDir
    Path dir;

    private final int port = FreePorts.one();
    private final List<Client> clients =
            IntStream.range(0, CLIENTS).mapToObj(Client::new).toList();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private int published;

    @AfterEach
    void stop() throws IOException {
        threads.shutdownNow();
        for (Client client : clients) {
            client.cut();
        }
    }

    @Test
    void eachClientGetsEveryMissedMessageOnceAndInOrder() throws Exception {
        try (NodeProcess node = NodeProcess.start(dir, JVM, "http.port", Integer.toString(port));
                Admin admin = Admin.create(Map.of("bootstrap.servers", node.address()))) {
            admin.createTopics(List.of(new NewTopic("inbox", PARTITIONS, (short) 1)))
                    .all()
                    .get();
            awaitAll(startAll(0));
            publishToAll();
            awaitAll(startAll(published));

            for (Client client : clients) {
                if (client.number % 50 != 0) { // the others stay live
                    client.cut();
                }
            }
            for (int i = 0; i < MISSED; i++) {
                publishToAll();
            }
            List<Future<?>> storm = startAll(published + 1);
            publishToAll();
            awaitAll(storm);

            // A repeated message would arrive before this one.
            publishToAll();
            awaitAll(startAll(published));
            assertThat(clients).allMatch(client -> client.received == MISSED + 3);
            assertThat(node.output()).doesNotContain("OutOfMemoryError", "a read failed");
        }
    }

    private List<Future<?>> startAll(int messages) {
        return clients.stream()
                .<Future<?>>map(client -> threads.submit(() -> client.receive(messages)))
                .toList();
    }

    private static void awaitAll(List<Future<?>> tasks) throws Exception {
        for (Future<?> task : tasks) {
            task.get();
        }
    }

    private void publishToAll() throws Exception {
        for (int first = 0; first < CLIENTS; first += RECORDS_PER_REQUEST) {
            JsonArray records = new JsonArray();
            for (Client client : clients.subList(first, Math.min(CLIENTS, first + RECORDS_PER_REQUEST))) {
                records.add(JsonObject.of("key", client.key, "value", client.message(published) + PADDING));
            }
            HttpResponse<String> response = Http.send(
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v1/topics/inbox/records"))
                            .header("content-type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString(records.encode())));
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        }
        published++;
    }

    /** Keeps its resume tokens as the browser client does. Every other one reads only the partition of its key. */
    private final class Client {
        private final int number;
        private final String key;
        private final Map<String, String> tokens = new HashMap<>();
        private RawSocket socket;
        private int received;

        Client(int number) {
            this.number = number;
            this.key = "user-" + number;
        }

        String message(int sequence) {
            return sequence + " for " + key;
        }

        /** Returns when the client is subscribed and has this many messages. It reconnects if the node is too busy for it. */
        Void receive(int messages) throws InterruptedException, IOException {
            while (socket == null || tokens.isEmpty() || received < messages) {
                try {
                    if (socket == null) {
                        subscribe();
                    }
                    onFrame(socket.message().json());
                } catch (IOException refused) {
                    cut();
                    TimeUnit.MILLISECONDS.sleep(1_000 + number % 1_000);
                }
            }
            return null;
        }

        private void subscribe() throws IOException {
            socket = new RawSocket(port);
            if (!socket.answer().getFirst().contains("101")) {
                throw new IOException(socket.answer().getFirst());
            }
            JsonObject sub = JsonObject.of("type", "sub", "id", 1, "topic", "inbox")
                    .put("filter", JsonObject.of("key", key))
                    .put("credit", JsonObject.of("records", 1_000, "bytes", 1 << 20))
                    .put("from", tokens.isEmpty() ? "latest" : JsonObject.of("tokens", List.copyOf(tokens.values())));
            socket.send(JsonObject.of("type", "hello").encode());
            socket.send((number % 2 == 0 ? sub : sub.put("keyPartitions", PARTITIONS)).encode());
        }

        private void onFrame(JsonObject frame) {
            switch (frame.getString("type")) {
                case "subbed", "position" ->
                    frame.getJsonObject("positions")
                            .forEach(it -> tokens.put(it.getKey(), ((JsonObject) it.getValue()).getString("token")));
                case "data" -> {
                    for (Object record : frame.getJsonArray("records")) {
                        assertThat(((JsonObject) record).getString("value").strip())
                                .isEqualTo(message(received++));
                    }
                    tokens.put(frame.getInteger("partition").toString(), frame.getString("token"));
                }
                default -> assertThat(frame.getString("type")).as("%s", frame).isIn("welcome", "state");
            }
        }

        void cut() throws IOException {
            if (socket != null) {
                socket.close();
                socket = null;
            }
        }
    }
}
