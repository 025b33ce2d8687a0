// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Records by HTTP: the results of a search, their order, and paging; lists, and the first records of a topic. */
@Timeout(60)
final class GatewaySearchIT {

    private static final int RECORDS = 30_000;
    private static final int SAME_KEY = 1_000;
    private static final long FIRST_MS = 1_790_000_000_000L;
    private static final int LARGE_RECORDS = 20;
    private static final int LARGE_BYTES = 1_000_000;

    @TempDir
    static Path dir;

    private static BrokerFixture node;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.start(dir);
        // The timestamps are older than the default retention.
        node.topic("found", 3, "retention.ms", "-1");
        node.topic("large", 3, "retention.ms", "-1");
        try (KafkaProducer<byte[], byte[]> producer = node.producer("compression.type", "lz4", "linger.ms", "20")) {
            for (int i = 0; i < RECORDS; i++) {
                String value = "{\"n\":" + i + ",\"city\":\"" + (i % 10_000 == 7 ? "Z\u00fcrich" : "Basel") + "\"}";
                producer.send(new ProducerRecord<>(
                        "found", null, FIRST_MS + i, ("k" + i % SAME_KEY).getBytes(UTF_8), value.getBytes(UTF_8)));
            }
        }
        writeLarge();
    }

    private static void writeLarge() throws Exception {
        byte[] value = "\u00e9".repeat(LARGE_BYTES / 2).getBytes(UTF_8);
        try (KafkaProducer<byte[], byte[]> producer = node.producer()) {
            for (int i = 0; i < LARGE_RECORDS; i++) {
                producer.send(new ProducerRecord<>("large", i % 3, FIRST_MS + i, null, value))
                        .get();
            }
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void findsAKeyNewestFirstAndOldestFirst() throws Exception {
        List<Long> newest = numbers(search("{\"filter\":{\"key\":\"k77\"},\"limit\":1000}"));
        assertThat(newest).hasSize(RECORDS / SAME_KEY).isSortedAccordingTo(Comparator.reverseOrder());
        assertThat(newest.get(0)).isEqualTo(RECORDS - SAME_KEY + 77);
        assertThat(numbers(search("{\"filter\":{\"key\":\"k77\"},\"order\":\"oldest\",\"limit\":1000}")))
                .hasSize(RECORDS / SAME_KEY)
                .isSorted();
    }

    @Test
    void findsTextExpressionsAndFieldsInAllPartitions() throws Exception {
        assertThat(numbers(search("{\"text\":\"z\u00dcRICH\"}"))).containsExactly(20_007L, 10_007L, 7L);
        assertThat(numbers(search("{\"text\":\"/\\\"n\\\":2999[89]/\"}"))).containsExactly(29_999L, 29_998L);
        assertThat(numbers(search("{\"filter\":{\"json\":{\"n\":{\"lt\":3}}}}")))
                .containsExactly(2L, 1L, 0L);
    }

    @Test
    void goesOnWhereAnAnswerEnded() throws Exception {
        List<Long> all = new ArrayList<>();
        JsonObject wish = new JsonObject().put("limit", 700);
        for (int page = 0; page < 3; page++) {
            List<JsonObject> answers = search(wish.encode());
            all.addAll(numbers(answers));
            wish.put("rest", answers.get(answers.size() - 1).getJsonArray("rest"));
        }
        assertThat(all).hasSize(2_100).doesNotHaveDuplicates().isSortedAccordingTo(Comparator.reverseOrder());
        assertThat(all.get(0)).isEqualTo(RECORDS - 1);
    }

    /** Records of 50 bytes, looked through fifty at first and then more and more at a time. */
    @Test
    void readsLittleMoreThanThereIs() throws Exception {
        for (String order : List.of("newest", "oldest")) {
            List<JsonObject> answers =
                    search("{\"filter\":{\"headers\":{\"of\":\"nobody\"}},\"order\":\"" + order + "\"}");
            assertThat(answers.stream()
                            .mapToLong(answer -> answer.getLong("read"))
                            .sum())
                    .isEqualTo(RECORDS);
            assertThat(answers.stream()
                            .mapToLong(answer -> answer.getLong("bytes"))
                            .sum())
                    .isLessThan(2L * RECORDS * 50);
        }
    }

    @Test
    void endsAResponseAfterSomeMegabytes() throws Exception {
        for (String order : List.of("newest", "oldest")) {
            List<JsonObject> answers = search("large", "{\"limit\":1000,\"order\":\"" + order + "\"}");
            assertThat(answers).allMatch(answer -> answer.encode().length() < 6 * LARGE_BYTES);
            assertThat(records(answers))
                    .extracting(record -> record.getLong("timestamp") - FIRST_MS)
                    .containsExactlyElementsOf(LongStream.range(0, LARGE_RECORDS)
                            .map(i -> order.equals("newest") ? LARGE_RECORDS - 1 - i : i)
                            .boxed()
                            .toList());
            assertThat(records(answers))
                    .allMatch(record -> record.getString("value").length() == LARGE_BYTES / 2);
        }
    }

    @Test
    void shortensLongValues() throws Exception {
        List<JsonObject> answers = search("large", "{\"limit\":20,\"preview\":301}");
        assertThat(records(answers)).hasSize(LARGE_RECORDS).allSatisfy(record -> {
            assertThat(record.getString("value")).isEqualTo("\u00e9".repeat(150));
            assertThat(record.getJsonObject("truncated")).isEqualTo(new JsonObject().put("value", LARGE_BYTES));
        });
        assertThat(records(search("{\"preview\":300}"))).noneMatch(record -> record.containsKey("truncated"));
    }

    @Test
    void listsTheLastRecordsInOneResponse() throws Exception {
        assertThat(listed("last=10")).containsExactlyElementsOf(numbers(RECORDS - 10, RECORDS));
        assertThat(listed("limit=10")).containsExactlyElementsOf(numbers(RECORDS - 10, RECORDS));
        assertThat(listed("from=earliest&limit=3")).containsExactly(0L, 1L, 2L);
        assertThat(listed("limit=2&timestamp=" + Instant.ofEpochMilli(FIRST_MS + 500)))
                .containsExactly(500L, 501L);
        assertThat(listed("last=2&filter=" + URLEncoder.encode("{\"key\":\"k77\"}", UTF_8)))
                .containsExactly(RECORDS - 2L * SAME_KEY + 77, RECORDS - SAME_KEY + 77L);
        assertThat(get("found", "last=0").statusCode()).isEqualTo(400);
        assertThat(get("found", "last=1001").body()).contains("last", "from 1 to 1000");
        assertThat(get("found", "timestamp=yesterday").body()).contains("2026-12-22T12:00:00Z");
    }

    @Test
    void createsATopicForItsFirstRecordsWhichMayBePlainJson() throws Exception {
        String records =
                "[{\"value\":{\"a\": 1.10},\"headers\":{\"type\":\"x\",\"json\":\"y\"}},{\"value\":[1,2]},{\"value\":true},"
                        + "{\"key\":7,\"value\":{\"json\":\"text\"}},{\"value\":{\"base64\":\"YWJj\"}},{\"value\":{\"json\":{\"b\":2}}}]";
        HttpResponse<String> written = send("fresh/records", records);
        assertThat(written.statusCode()).as(written.body()).isEqualTo(200);
        List<JsonObject> found =
                records(List.of(new JsonObject(get("fresh", "last=10").body())));
        assertThat(found)
                .extracting(record -> record.getString("value"))
                .containsExactly("{\"a\": 1.10}", "[1,2]", "true", "\"text\"", "abc", "{\"b\":2}");
        assertThat(found.get(0).getJsonArray("headers").encode()).isEqualTo("[[\"type\",\"x\"],[\"json\",\"y\"]]");
        assertThat(found.get(3).getString("key")).isEqualTo("7");
        assertThat(send("no%20name/records", records).body()).contains("letters, digits");
    }

    @Test
    void rejectsInvalidSearches() throws Exception {
        assertThat(post("{\"ordr\":\"newest\"}").statusCode()).isEqualTo(400);
        assertThat(post("{\"text\":\"/[/\"}").body()).contains("regular expression");
        assertThat(post("{\"partitions\":[9]}").statusCode()).isEqualTo(404);
    }

    private static List<JsonObject> search(String wish) throws Exception {
        return search("found", wish);
    }

    /** Continues a search until it has its limit of records or is complete. On a busy machine, a response may end early. */
    private static List<JsonObject> search(String topic, String wish) throws Exception {
        List<JsonObject> answers = new ArrayList<>();
        JsonObject next = new JsonObject(wish);
        int missing = next.getInteger("limit", 50);
        while (true) {
            HttpResponse<String> response = post(topic, next.encode());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            JsonObject answer = new JsonObject(response.body());
            if (!answer.getJsonArray("unread").isEmpty()) {
                continue; // the shards of a busy machine did not answer in time, and it says so
            }
            answers.add(answer);
            missing -= answer.getJsonArray("records").size();
            next.put("rest", answer.getJsonArray("rest")).put("limit", missing);
            if (answer.getJsonArray("rest") == null || missing <= 0) {
                return answers;
            }
        }
    }

    private static List<JsonObject> records(List<JsonObject> answers) {
        return answers.stream()
                .flatMap(answer -> answer.getJsonArray("records").stream())
                .map(JsonObject.class::cast)
                .toList();
    }

    private static List<Long> numbers(long from, long until) {
        return LongStream.range(from, until).boxed().toList();
    }

    private static List<Long> listed(String query) throws Exception {
        HttpResponse<String> response = get("found", query);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return numbers(List.of(new JsonObject(response.body())));
    }

    private static HttpResponse<String> get(String topic, String query) throws Exception {
        return Http.get(address(topic + "/records?" + query));
    }

    private static List<Long> numbers(List<JsonObject> answers) {
        return records(answers).stream()
                .map(record -> new JsonObject(record.getString("value")).getLong("n"))
                .toList();
    }

    private static HttpResponse<String> post(String body) throws Exception {
        return post("found", body);
    }

    private static HttpResponse<String> post(String topic, String body) throws Exception {
        return send(topic + "/search", body);
    }

    private static HttpResponse<String> send(String path, String body) throws Exception {
        return Http.post(address(path), body);
    }

    private static URI address(String path) {
        return URI.create(node.web() + "v1/topics/" + path);
    }
}
