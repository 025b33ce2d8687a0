// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.JSON;
import static io.tailrace.broker.durable.StreamClient.TEXT;
import static io.tailrace.broker.durable.StreamClient.offset;
import static io.tailrace.broker.durable.StreamClient.producer;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamSettings;
import io.tailrace.protocol.durable.StreamWire;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Behaviour that the conformance suite does not cover: conditional writes, the topic behind the streams, lists and limits. */
@Timeout(300)
final class DurableStreamsIT {

    private static final int PRODUCE_VERSION = 9;

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static StreamClient streams;

    @BeforeAll
    static void start() {
        node = BrokerFixture.start(dir);
        streams = topic("streams", 2);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static StreamClient topic(String name, int partitions, String... configs) {
        node.topic(
                name,
                partitions,
                Stream.concat(Stream.of(StreamTopics.KEY, "true"), Stream.of(configs))
                        .toArray(String[]::new));
        return new StreamClient(node.httpPort(), name);
    }

    private static String header(HttpResponse<?> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    @Test
    void aKafkaConsumerSeesOneRecordForEachMessage() throws Exception {
        StreamClient orders = topic("orders", 1);
        orders.put("a%20%C3%A9/1", JSON, "");
        orders.post("a%20%C3%A9%2F1", JSON, "[{\"n\": 1.50}, 2]");
        orders.send("POST", "a%20%C3%A9/1", "stream-closed", "true");
        orders.send("DELETE", "a%20%C3%A9/1");

        try (KafkaConsumer<byte[], byte[]> consumer = node.consumer(new TopicPartition("orders", 0))) {
            List<ConsumerRecord<byte[], byte[]>> records = BrokerFixture.poll(consumer, 5);
            assertThat(records).extracting(it -> new String(it.key(), UTF_8)).containsOnly("a é/1");
            assertThat(records)
                    .extracting(it -> it.value() == null ? null : new String(it.value(), UTF_8))
                    .containsExactly("", "{\"n\": 1.50}", "2", "", null);
        }
    }

    @Test
    void theTopicRejectsOtherWritersAndMorePartitions() throws Exception {
        try (KafkaProducer<String, String> producer = node.textProducer()) {
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("streams", "k", "v"))
                            .get())
                    .hasMessageContaining(StreamTopics.KEY);
        }
        HttpResponse<String> posted = Http.post(
                "http://127.0.0.1:" + node.httpPort() + "/v1/topics/streams/records",
                "{\"key\":\"k\",\"value\":\"v\"}");
        assertThat(posted.statusCode()).isEqualTo(400);
        assertThat(posted.body()).contains(StreamTopics.KEY);
        try (Admin admin = node.admin()) {
            assertThatThrownBy(() -> admin.createPartitions(Map.of("streams", NewPartitions.increaseTo(3)))
                            .all()
                            .get())
                    .hasMessageContaining(StreamTopics.KEY);
        }
    }

    @Test
    void aRecordOfAKafkaProducerIsNeverTakenForAStream() throws Exception {
        node.topic("plain", 1);
        StreamClient plain = new StreamClient(node.httpPort(), "plain");
        assertThat(plain.put("k", TEXT, "x").body()).contains(StreamTopics.KEY);
        enable("plain", true);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> plain.put("k", TEXT, "x").statusCode() == 201);
        String version = offset(plain.get("k"));
        enable("plain", false);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> Http.post(
                                        "http://127.0.0.1:" + node.httpPort() + "/v1/topics/plain/records",
                                        "{\"key\":\"k\",\"value\":\"v\"}")
                                .statusCode()
                        == 200);
        enable("plain", true);

        await().atMost(Duration.ofMinutes(1)).until(() -> plain.get("k").body().contains("not written as a stream"));
        assertThat(plain.post("k", TEXT, "y", "if-match", version).statusCode()).isEqualTo(409);
        assertThat(plain.send("DELETE", "k").statusCode()).isEqualTo(204);
        assertThat(plain.put("k", TEXT, "z").statusCode()).isEqualTo(201);
    }

    private static void enable(String topic, boolean isOn) throws Exception {
        try (Admin admin = node.admin()) {
            AlterConfigOp set =
                    new AlterConfigOp(new ConfigEntry(StreamTopics.KEY, "" + isOn), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(set)))
                    .all()
                    .get();
        }
    }

    @Test
    void aWriteDependsOnTheVersionOfItsKey() throws Exception {
        assertThat(streams.post("cas", JSON, "1", "if-match", "*").statusCode()).isEqualTo(412);
        HttpResponse<String> created = streams.post("cas", JSON, "1", "if-none-match", "*");
        assertThat(created.statusCode()).isEqualTo(201);
        assertThat(streams.put("cas", JSON, "1", "if-none-match", "*").statusCode())
                .isEqualTo(412);
        assertThat(streams.post("cas", JSON, "[2,3]", "if-match", '"' + offset(created) + '"')
                        .statusCode())
                .isEqualTo(204);

        HttpResponse<String> last = streams.get("cas?offset=last");
        assertThat(last.body()).isEqualTo("[3]");
        for (String stale : List.of(offset(created), header(created, "etag"), "\"\"", "absent", "nonsense")) {
            HttpResponse<String> failed = streams.post("cas", JSON, "9", "if-match", stale);
            assertThat(failed.statusCode()).as(stale).isEqualTo(412);
            assertThat(offset(failed)).isEqualTo(offset(last));
        }
        assertThat(streams.send("DELETE", "cas", "if-match", offset(created)).statusCode())
                .isEqualTo(412);

        String[] once = {
            "if-match", header(last, "etag"), "producer-id", "p", "producer-epoch", "0", "producer-seq", "0"
        };
        assertThat(streams.post("cas", JSON, "4", once).statusCode()).isEqualTo(200);
        assertThat(streams.post("cas", JSON, "4", once).statusCode()).isEqualTo(204);
        assertThat(streams.get("cas").body()).isEqualTo("[1,2,3,4]");
    }

    @Test
    void theKafkaPortServesTheSameStreams() throws Exception {
        try (RawClient client = new RawClient(node.port())) {
            StreamRequest create = StreamRequest.create("streams", "tcp", StreamSettings.of(JSON), messages("1"))
                    .withCondition(StreamRequest.ABSENT);
            assertThat(ask(client, StreamWire.encode(create)).status()).isEqualTo(Status.CREATED);
            StreamReply last =
                    ask(client, StreamWire.encode(StreamRequest.read("streams", "tcp", StreamRequest.LAST, 0)));
            assertThat(last.messages()).isEqualTo(messages("1"));

            byte[] next = StreamWire.encode(StreamRequest.append("streams", "tcp", JSON, messages("[2]"))
                    .withCondition(last.offset()));
            assertThat(ask(client, next).status()).isEqualTo(Status.OK);
            assertThat(ask(client, next).status()).isEqualTo(Status.CONDITION_FAILED);
            assertThat(ask(client, StreamWire.encode(StreamRequest.append("streams", "tcp", JSON, messages("3,4"))))
                            .status())
                    .isEqualTo(Status.INVALID);
            assertThat(ask(client, StreamWire.encode(StreamRequest.read("streams", "tcp", "now", 1)))
                            .status())
                    .isEqualTo(Status.INVALID);
            assertThat(ask(client, new byte[] {1, 2}).status()).isEqualTo(Status.INVALID);
        }
        assertThat(streams.get("tcp").body()).isEqualTo("[1,[2]]");
    }

    private static List<ByteBuffer> messages(String text) {
        return List.of(ByteBuffer.wrap(text.getBytes(UTF_8)));
    }

    private static StreamReply ask(RawClient client, byte[] request) throws Exception {
        ProduceRequestData produce = new ProduceRequestData().setAcks((short) -1);
        produce.unknownTaggedFields().add(new RawTaggedField(StreamWire.TAG, request));
        client.send(ApiKeys.PRODUCE, PRODUCE_VERSION, 1, produce);
        return StreamWire.reply(client.receive(ApiKeys.PRODUCE, PRODUCE_VERSION, 1, new ProduceResponseData())
                .unknownTaggedFields()
                .getFirst()
                .data());
    }

    @Test
    void listsEachStreamOnceInPages() throws Exception {
        StreamClient listed = topic("listed", 3);
        List<String> names = IntStream.range(0, 12).mapToObj(i -> "s" + i).toList();
        for (String name : names) {
            listed.put(
                    name,
                    JSON,
                    name.equals("s0") ? "" : Collections.nCopies(300, 1).toString());
        }
        listed.post("s1", JSON, "2", "stream-closed", "true");
        listed.put("deleted", TEXT, "x");
        listed.send("DELETE", "deleted");

        List<JsonObject> found = list("listed", "limit=5");
        assertThat(found).extracting(it -> it.getString("name")).containsExactlyInAnyOrderElementsOf(names);
        assertThat(found)
                .filteredOn(it -> it.getBoolean("closed"))
                .extracting(it -> it.getInteger("messages"))
                .containsExactly(301);
        assertThat(list("listed", "prefix=s1"))
                .extracting(it -> it.getString("name"))
                .containsExactlyInAnyOrder("s1", "s10", "s11");
    }

    private static List<JsonObject> list(String topic, String query) throws Exception {
        List<JsonObject> found = new ArrayList<>();
        for (String cursor = ""; cursor != null; ) {
            JsonObject page = new JsonObject(Http.get("http://127.0.0.1:" + node.httpPort() + "/v1/topics/" + topic
                            + "/streams?" + query + (cursor.isEmpty() ? "" : "&cursor=" + cursor))
                    .body());
            page.getJsonArray("streams").forEach(it -> found.add((JsonObject) it));
            cursor = page.getString("cursor");
        }
        return found;
    }

    @Test
    void theLargestAppendIsServedAndMoreIsRejected() throws Exception {
        String name = "n".repeat(1_024);
        String largest = "x".repeat(63).concat("\n").repeat(1 << 18);
        assertThat(streams.put(name, TEXT, largest).statusCode()).isEqualTo(201);
        assertThat(streams.post(name, TEXT, largest, "stream-closed", "true").statusCode())
                .isEqualTo(204);
        assertThat(streams.readAll(name).equals(largest + largest)).isTrue();
        assertThat(streams.get(name + "?offset=-1&live=sse")
                        .body()
                        .lines()
                        .filter(line -> line.startsWith("data:x"))
                        .count())
                .isEqualTo(2 << 18);

        assertThat(streams.put(name + "n", TEXT, "").statusCode()).isEqualTo(400);
        assertThat(streams.put("large", TEXT, largest + "x").statusCode()).isEqualTo(413);
        HttpRequest.BodyPublisher chunked =
                HttpRequest.BodyPublishers.fromPublisher(HttpRequest.BodyPublishers.ofString(largest + "x"));
        assertThat(Http.send(streams.request("PUT", "large", "").PUT(chunked)).statusCode())
                .isEqualTo(413);
        assertThat(streams.put(
                                "large",
                                JSON,
                                Collections.nCopies(StreamWire.MAX_MESSAGES + 1, 1)
                                        .toString())
                        .statusCode())
                .isEqualTo(413);
        assertThat(topic("many", 1)
                        .put(
                                "large",
                                JSON,
                                Collections.nCopies(StreamWire.MAX_MESSAGES, 1).toString())
                        .statusCode())
                .isEqualTo(201);
        assertThat(topic("small", 1, "max.message.bytes", "500")
                        .put("s", TEXT, "x".repeat(500))
                        .body())
                .contains("max.message.bytes");
    }

    @Test
    void reportsUnsupportedFeatures() throws Exception {
        assertThat(streams.put("fork", TEXT, "", "stream-forked-from", "/v1/stream/x")
                        .statusCode())
                .isEqualTo(501);
        assertThat(streams.get("fork").statusCode()).isEqualTo(404);
        assertThat(streams.put("__ds/subscriptions/s", JSON, "{}").statusCode()).isEqualTo(501);
        assertThat(streams.put("zipped", TEXT, "x", "content-encoding", "gzip").statusCode())
                .isEqualTo(415);
        assertThat(streams.put("", TEXT, "x").statusCode()).isEqualTo(400);
        assertThat(streams.put("%FF", TEXT, "x").statusCode()).isEqualTo(400);
        for (StreamClient route : List.of(streams, new StreamClient(node.httpPort()))) {
            HttpResponse<String> patched = route.send("PATCH", "x/y");
            assertThat(patched.statusCode()).isEqualTo(405);
            assertThat(header(patched, "allow")).isEqualTo("DELETE, GET, HEAD, POST, PUT");
        }
        assertThat(new StreamClient(node.httpPort(), "__transaction_state")
                        .put("s", TEXT, "")
                        .statusCode())
                .isEqualTo(400);
    }

    @Test
    void aNameIsNeverTakenForAnother() throws Exception {
        for (StreamClient route : List.of(topic("names", 1), new StreamClient(node.httpPort()))) {
            for (String name : List.of("ab//cd", "https://example.org/a", "/lead", "x/../y", "x/./y", "x/%2e%2e/z")) {
                HttpResponse<String> refused = route.put(name, TEXT, name);
                assertThat(refused.statusCode()).as(name).isEqualTo(400);
                assertThat(refused.body()).contains("%2F");
                assertThat(route.get(name).statusCode()).as(name).isEqualTo(400);
                assertThat(route.put(name.replace("/", "%2F"), TEXT, name).statusCode())
                        .as(name)
                        .isEqualTo(201);
                assertThat(route.readAll(name.replace("/", "%2F"))).isEqualTo(name);
            }
            for (String other : List.of("ab/cd", "lead", "y", "x/y", "z")) {
                assertThat(route.get(other).statusCode()).as(other).isEqualTo(404);
            }
        }
    }

    @Test
    void onlyAllowedOriginsMayUseStreamsAndContentDoesNotRun() throws Exception {
        streams.put("page", "text/html", "<script>alert(1)</script>");
        String local = "http://localhost:5173";
        HttpResponse<String> read = streams.get("page", "origin", local);
        assertThat(header(read, "content-security-policy")).contains("sandbox");
        assertThat(header(read, "cache-control")).startsWith("private");
        assertThat(header(read, "access-control-allow-origin")).isEqualTo(local);
        assertThat(header(read, "access-control-expose-headers")).contains("stream-next-offset");
        assertThat(header(streams.send("OPTIONS", "page", "origin", local), "access-control-allow-origin"))
                .isEqualTo(local);

        assertThat(header(
                        streams.send("OPTIONS", "page", "origin", "https://example.com"),
                        "access-control-allow-origin"))
                .isEmpty();
        assertThat(streams.post("page", "text/html", "x", "origin", "https://example.com")
                        .statusCode())
                .isEqualTo(403);
    }

    @Test
    void countsRequestsAndWaitingReaders() throws Exception {
        String end = offset(streams.put("metered", TEXT, "x"));
        var poll = Http.CLIENT.sendAsync(
                streams.request("GET", "metered?live=long-poll&offset=" + end, "")
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(Http.get("http://127.0.0.1:" + node.httpPort() + "/metrics")
                                .body())
                        .containsPattern("tailrace_durable_streams_waiting_reads\\S* 1")
                        .containsPattern(
                                "tailrace_durable_streams_requests_total\\S*operation=\"create\",outcome=\"created\""));
        streams.post("metered", TEXT, "y");
        assertThat(poll.get().body()).isEqualTo("y");
    }
}
