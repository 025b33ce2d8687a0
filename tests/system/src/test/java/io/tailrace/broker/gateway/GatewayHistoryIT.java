// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Http;
import io.tailrace.support.LiveFiles;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads by key on a real node: {@code last}, paging, resuming and the value of a key. */
@Timeout(240)
final class GatewayHistoryIT {

    private static final String CREDIT = ",\"credit\":{\"records\":10000,\"bytes\":100000000}}";
    private static final int PAGES = Integer.getInteger("tailrace.pages", 200);
    private static final int OTHERS = Integer.getInteger("tailrace.records", 120_000);

    @TempDir
    static Path dir;

    private static BrokerFixture broker;

    @BeforeAll
    static void start() throws Exception {
        broker = BrokerFixture.startToRestart(dir);
        broker.topic("inbox", 2);
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            for (int i = 0; i < 3 * PAGES; i++) {
                producer.send(new ProducerRecord<>("inbox", "page-" + i % PAGES, "old " + i / PAGES));
            }
            for (int i = 0; i < OTHERS; i++) {
                producer.send(new ProducerRecord<>("inbox", "other-" + i % (OTHERS / 2), "x".repeat(180)));
            }
        }
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", broker.address());
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private static HttpResponse<String> send(String path, String body) throws Exception {
        String url = "http://127.0.0.1:" + broker.httpPort() + "/v1/topics/" + path;
        return body == null ? Http.get(url) : Http.post(url, body);
    }

    private static JsonObject json(String path, String body) throws Exception {
        HttpResponse<String> response = send(path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new JsonObject(response.body());
    }

    private static Socket subscribe(String topic, String key, String from) {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + broker.httpPort() + "/v1/socket"));
        socket.send("{\"type\":\"hello\"}");
        socket.send("{\"type\":\"sub\",\"id\":1,\"topic\":\"" + topic + "\",\"filter\":{\"key\":\"" + key
                + "\"},\"from\":" + from + CREDIT);
        return socket;
    }

    @Test
    void pagesThatConnectAtOnceEachGetTheirWholeHistory() throws Exception {
        List<Socket> pages = IntStream.range(0, PAGES)
                .mapToObj(i -> subscribe("inbox", "page-" + i, "{\"last\":50}"))
                .toList();
        try {
            for (Socket page : pages) {
                assertThat(page.next("subbed").getJsonObject("history"))
                        .isEqualTo(new JsonObject("{\"partial\":false,\"rest\":null}"));
                assertThat(page.values(3)).containsExactly("old 0", "old 1", "old 2");
            }
        } finally {
            pages.forEach(Socket::close);
        }
    }

    @Test
    void aSearchReadsOnlyTheBatchesOfItsKeyAlsoAfterTheIndexWasDamaged() throws Exception {
        assertReadsLittle();
        List<Path> runs = LiveFiles.below(dir).stream()
                .filter(it -> it.toString().endsWith(".keys"))
                .toList();
        assertThat(runs).isNotEmpty();
        for (Path run : runs) {
            Files.write(run, new byte[(int) Files.size(run) - 100], StandardOpenOption.WRITE);
        }
        assertThat(json("inbox/value?key=page-7", null).getJsonObject("record").getString("value"))
                .isEqualTo("old 2");
        assertReadsLittle();
    }

    private static void assertReadsLittle() throws Exception {
        assertThat(json("inbox/value?key=absent", null).getValue("record")).isNull(); // waits for the index
        JsonObject old = json("inbox/search", "{\"filter\":{\"key\":\"page-7\"},\"order\":\"oldest\"}");

        assertThat(old.getLong("bytes")).as("at most three batches").isLessThan(200_000);
        JsonObject absent = json("inbox/search", "{\"filter\":{\"keyPrefix\":\"absent\"}}");
        assertThat(absent.getLong("bytes")).isZero();
    }

    @Test
    void aSubscriberFarBehindGetsAllRecordsOfItsKey() throws Exception {
        json("inbox/value?key=absent", null);
        int last = OTHERS / 2 - 1;
        try (Socket socket = subscribe("inbox", "other-" + last, "\"earliest\"")) {
            assertThat(socket.values(2)).hasSize(2);
            json("inbox/records", "{\"key\":\"other-" + last + "\",\"value\":\"live\"}");
            assertThat(socket.values(1)).containsExactly("live");
        }
    }

    @Test
    void lastReturnsLargeRecordsThatDoNotFitInMemoryTogether() throws Exception {
        broker.topic("large", 1);
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            IntStream.range(0, 6)
                    .forEach(i -> producer.send(new ProducerRecord<>("large", "k", i + "x".repeat(900_000))));
        }
        try (Socket socket = subscribe("large", "k", "{\"last\":4}")) {
            JsonObject history = socket.next("subbed").getJsonObject("history");
            assertThat(history.getBoolean("partial")).isFalse();
            assertThat(socket.values(4)).map(it -> it.charAt(0)).containsExactly('2', '3', '4', '5');
            assertThat(search("large", "k", history.getJsonArray("rest"))).containsExactly("0@0", "0@1");
        }
    }

    @Test
    void aQuietChannelResumesWhereTheServerHadRead() throws Exception {
        broker.topic("quiet", 1);
        String token = null;
        try (Socket socket = subscribe("quiet", "mira", "\"earliest\"");
                Admin admin = broker.admin()) {
            json("quiet/records", "{\"key\":\"mira\",\"value\":\"first\"}");
            socket.values(1);
            json(
                    "quiet/records",
                    Collections.nCopies(100, "{\"key\":\"zoe\",\"value\":\"x\"}")
                            .toString());
            while (token == null) {
                socket.send("{\"type\":\"ping\"}");
                JsonObject place = socket.next("pong", "position")
                        .getJsonObject("positions", new JsonObject())
                        .getJsonObject("0");
                token = place != null && place.getLong("offset") == 101 ? place.getString("token") : null;
            }
            admin.deleteRecords(Map.of(new TopicPartition("quiet", 0), RecordsToDelete.beforeOffset(50)))
                    .all()
                    .get();
        }
        try (Socket socket = subscribe("quiet", "mira", "{\"token\":\"" + token + "\"}")) {
            json("quiet/records", "{\"key\":\"mira\",\"value\":\"second\"}");
            assertThat(socket.next("gap", "data").encode()).contains("second");
        }
    }

    @Test
    void theValueOfAKeyIsItsNewestRecordInAnyPartition() throws Exception {
        broker.topic("state", 2, "retention.ms", "-1");
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            for (int partition = 0; partition < 2; partition++) {
                producer.send(new ProducerRecord<>("state", partition, 10L + partition, "a/b+c", "value " + partition));
                producer.send(
                        new ProducerRecord<>("state", partition, 11L - partition, "gone", partition == 0 ? null : "x"));
            }
        }
        assertThat(json("state/value?key=a%2Fb%2Bc", null)
                        .getJsonObject("record")
                        .getString("value"))
                .isEqualTo("value 1");
        assertThat(json("state/value?keyBase64=Z29uZQ==", null)
                        .getJsonObject("record")
                        .getMap())
                .containsEntry("value", null);
        assertThat(send("state/value", null).statusCode()).isEqualTo(400);
        assertThat(send("state/records", "{\"key\":\"a/b+c\"}").body()).contains("is missing");
    }

    @Test
    void aSearchByKeyAgreesWithAConsumerAfterAbortsDeletionsAndRestarts() throws Exception {
        Random random = new Random(TestOptions.seed());
        broker.topic("seeded", 2);
        for (int round = 0; round < 3; round++) {
            try (KafkaProducer<String, String> producer =
                            producer(Map.of("transactional.id", "history", "compression.type", "lz4"));
                    Admin admin = broker.admin()) {
                producer.initTransactions();
                for (int transaction = 0; transaction < 6; transaction++) {
                    producer.beginTransaction();
                    for (int i = random.nextInt(400); i >= 0; i--) {
                        producer.send(new ProducerRecord<>(
                                "seeded", random.nextInt(2), "k" + random.nextInt(60), i % 9 == 0 ? null : "v"));
                    }
                    producer.flush();
                    if (random.nextInt(3) == 0) {
                        producer.abortTransaction();
                    } else {
                        producer.commitTransaction();
                    }
                }
                producer.beginTransaction(); // its first record waits for the markers of the one before
                producer.send(new ProducerRecord<>("seeded", 0, "none", "v")).get();
                producer.abortTransaction();
                admin.deleteRecords(Map.of(new TopicPartition("seeded", 0), RecordsToDelete.beforeOffset(round * 50L)))
                        .all()
                        .get();
            }
            Map<String, List<String>> scanned = consume("seeded");
            for (int i = 0; i < 8; i++) {
                String key = "k" + random.nextInt(62);
                assertThat(search("seeded", key, null))
                        .as(key)
                        .containsExactlyInAnyOrderElementsOf(scanned.getOrDefault(key, List.of()));
            }
            if (round == 1) {
                broker.restart();
            }
        }
    }

    /** Pages through a search, and returns partition@offset of each record in ascending order. */
    private static List<String> search(String topic, String key, JsonArray from) throws Exception {
        List<String> found = new ArrayList<>();
        JsonArray rest = from;
        do {
            JsonObject page = json(
                    topic + "/search",
                    JsonObject.of("filter", JsonObject.of("key", key), "limit", 7, "rest", rest)
                            .encode());
            assertThat(page.getJsonArray("unread")).isEmpty();
            page.getJsonArray("records").stream()
                    .map(JsonObject.class::cast)
                    .forEach(it -> found.add(it.getInteger("partition") + "@" + it.getLong("offset")));
            rest = page.getJsonArray("rest");
        } while (rest != null);
        return found.reversed();
    }

    private static Map<String, List<String>> consume(String topic) {
        Map<String, List<String>> byKey = new HashMap<>();
        try (KafkaConsumer<String, String> consumer =
                broker.stringConsumer("isolation.level", "read_committed", "auto.offset.reset", "earliest")) {
            List<TopicPartition> partitions = List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1));
            consumer.assign(partitions);
            StockClients.readAll(consumer).forEach(it -> byKey.computeIfAbsent(it.key(), key -> new ArrayList<>())
                    .add(it.partition() + "@" + it.offset()));
        }
        return byKey;
    }
}
