// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a node with signal 9 while a WebSocket writes to it, and lets the client come back and send again its unanswered records, as the
 * protocol says. Each record has to be there once, in order, where its answer said.
 */
@Timeout(300)
@Tag("cluster")
class PublishKillIT {

    private static final int KILLS = 3;
    private static final int RECORDS = 2_400;
    private static final int WINDOW = 200;
    private static final int PARTITIONS = 3;

    @TempDir
    Path dir;

    private int port;
    private int httpPort;
    private final HttpClient http = HttpClient.newHttpClient();

    private final TreeMap<Integer, String> unanswered = new TreeMap<>();
    private final Map<String, String> receipts = new HashMap<>();
    private final Map<Integer, JsonObject> answers = new HashMap<>();
    private String producer;
    private Socket connection;

    @Test
    void writesEachRecordOnceThoughTheNodeIsKilled() throws Exception {
        port = FreePorts.one();
        httpPort = FreePorts.one();
        Path data = Files.createDirectory(dir.resolve("data"));
        NodeProcess node = launch(data);
        try {
            connect();
            topic();
            int next = 1;
            for (int kill = 1; answers.size() < RECORDS; ) {
                while (unanswered.size() < WINDOW && next <= RECORDS) {
                    // By turns with a key and without one, which goes to the same partition each time.
                    String key = next % 2 == 0 ? ",\"key\":\"k" + next % 7 + "\"" : "";
                    unanswered.put(
                            next,
                            "{\"type\":\"pub\",\"seq\":" + next + ",\"topic\":\"once\",\"value\":\"" + next + "\"" + key
                                    + "}");
                    send(unanswered.get(next++));
                }
                if (kill <= KILLS && answers.size() > kill * RECORDS / (KILLS + 1)) {
                    kill++;
                    node.kill();
                    hearTheRest();
                    node = launch(data);
                    connect();
                } else {
                    hear(connection.next());
                }
            }
            check();
        } finally {
            node.close();
        }
    }

    private NodeProcess launch(Path data) throws Exception {
        return NodeProcess.launch(data, port, "http.port", Integer.toString(httpPort));
    }

    private void topic() throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
            createTopics(admin, new NewTopic("once", PARTITIONS, (short) 1));
        }
    }

    /** Reconnects like a client: with its last answer, and then with all unanswered records in order. */
    private void connect() throws Exception {
        while (true) {
            try {
                connection = Socket.open(
                        http.newWebSocketBuilder(), URI.create("ws://127.0.0.1:" + httpPort + "/v1/socket"));
                break;
            } catch (CompletionException notYet) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
        JsonObject hello = new JsonObject()
                .put("type", "hello")
                .put("session", "0123456789abcdef")
                .put("receipts", new JsonArray(new ArrayList<>(receipts.values())));
        if (producer != null) {
            hello.put("producer", producer);
        }
        send(hello.encode());
        JsonObject welcome = connection.next();
        assertThat(welcome.getString("type")).isEqualTo("welcome");
        assertThat(welcome.getBoolean("resumed")).isEqualTo(producer != null);
        unanswered.values().forEach(this::send);
    }

    private void hearTheRest() throws Exception {
        connection.remainingFrames().forEach(this::hear);
    }

    private void send(String text) {
        try {
            connection.send(text);
        } catch (CompletionException broken) {
            // It has no answer, so it will be sent again.
            assertThat(broken).hasCauseInstanceOf(IOException.class);
        }
    }

    private void hear(JsonObject frame) {
        switch (frame.getString("type")) {
            case "producer" -> {
                producer = frame.getString("producer");
                receipts.clear();
            }
            case "pubbed" -> {
                int seq = frame.getInteger("seq");
                assertThat(unanswered.remove(seq)).isNotNull();
                answers.put(seq, frame);
                receipts.put("once/" + frame.getInteger("partition"), frame.getString("receipt"));
            }
            default -> throw new AssertionError(frame.encode());
        }
    }

    private void check() {
        List<Integer> values = new ArrayList<>();
        Map<Integer, Integer> lastOfPartition = new HashMap<>();
        for (ConsumerRecord<String, String> record :
                StockClients.at("127.0.0.1:" + port).readAll("once", PARTITIONS)) {
            int value = Integer.parseInt(record.value());
            JsonObject answer = answers.get(value);
            assertThat(answer.getInteger("partition")).isEqualTo(record.partition());
            assertThat(answer.getLong("offset", record.offset())).isEqualTo(record.offset());
            assertThat(value).isGreaterThan(lastOfPartition.getOrDefault(record.partition(), 0));
            lastOfPartition.put(record.partition(), value);
            values.add(value);
        }
        assertThat(values)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, RECORDS).boxed().toList());
    }
}
