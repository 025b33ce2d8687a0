// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.JSON;
import static io.tailrace.broker.durable.StreamClient.TEXT;
import static io.tailrace.broker.durable.StreamClient.offset;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.StockClients;
import io.tailrace.cluster.metadata.StreamTopics;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A stream is whole for as long as it lives, and its space is freed afterwards. */
@Timeout(300)
final class StreamLifetimesIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    static Path dir;

    private static BrokerFixture node;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.startToRestart(dir, "log.cleaner.backoff.ms", "100", "log.retention.ms", "3600000");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void theAutomaticTopicHasSeveralPartitionsAndNoRetention() throws Exception {
        HttpResponse<String> created = new StreamClient(node.httpPort()).put("s", TEXT, "", "stream-ttl", "31536000");
        assertThat(created.statusCode()).isEqualTo(201);
        assertThat(created.headers().map()).doesNotContainKey("tailrace-retention");
        try (Admin admin = node.admin()) {
            assertThat(admin.describeTopics(List.of("streams"))
                            .allTopicNames()
                            .get()
                            .get("streams")
                            .partitions())
                    .hasSize(8);
        }
    }

    @Test
    void aTopicWithRetentionSaysSoAndRejectsALongerLifetime() throws Exception {
        node.topic("retained", 1, StreamTopics.KEY, "true", "retention.ms", "7200000");
        StreamClient streams = new StreamClient(node.httpPort(), "retained");
        assertThat(streams.put("short", TEXT, "", "stream-ttl", "7200")
                        .headers()
                        .firstValue("tailrace-retention"))
                .hasValue("retention.ms=7200000");
        for (String[] lifetime : List.of(new String[] {"stream-ttl", "7201"}, new String[] {
            "stream-expires-at", Instant.now().plus(Duration.ofDays(1)).toString()
        })) {
            HttpResponse<String> rejected = streams.put("long", TEXT, "", lifetime);
            assertThat(rejected.statusCode()).isEqualTo(400);
            assertThat(rejected.body()).contains("retention.ms=7200000");
        }
    }

    @Test
    void deletedAndExpiredStreamsLeaveTheLogAndOthersStayWhole() throws Exception {
        TopicPartition partition =
                node.topic("freed", 1, StreamTopics.KEY, "true", "segment.ms", "200", "max.compaction.lag.ms", "200");
        StreamClient streams = new StreamClient(node.httpPort(), "freed");
        String first = offset(streams.put("living", JSON, "[1,2]"));
        streams.put("deleted", JSON, "\"secret\"");
        streams.put("reused", JSON, "\"secret\"");
        streams.post("living", JSON, "3");
        streams.send("DELETE", "deleted");
        streams.send("DELETE", "reused");
        streams.put("reused", JSON, "4");
        streams.put("clock", JSON, "");
        streams.put("expired", JSON, "\"secret\"", "stream-ttl", "3");
        node.restart(); // No cache has the expiring stream now, and nobody asks for it.

        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            streams.post("clock", JSON, "0");
            assertThat(values(partition)).doesNotContain("\"secret\"");
        });
        node.restart();
        assertThat(streams.get("living").body()).isEqualTo("[1,2,3]");
        assertThat(streams.get("living?offset=" + first).body()).isEqualTo("[3]");
        assertThat(streams.get("reused").body()).isEqualTo("[4]");
        assertThat(streams.get("deleted").statusCode()).isEqualTo(404);
        assertThat(streams.get("expired").statusCode()).isEqualTo(404);
    }

    @Test
    void compactionKeepsTheLastMessageOfAClosedStream() throws Exception {
        TopicPartition partition = node.topic(
                "compacted", 1, StreamTopics.KEY, "true", "cleanup.policy", "compact", "max.compaction.lag.ms", "200");
        StreamClient streams = new StreamClient(node.httpPort(), "compacted");
        streams.put("s", TEXT, "first");
        streams.post("s", TEXT, "last");
        streams.send("POST", "s", "stream-closed", "true");
        streams.put("clock", TEXT, "after the closure");
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            streams.post("clock", TEXT, "tick");
            assertThat(values(partition)).doesNotContain("first", "after the closure");
        });
        node.restart();
        assertThat(streams.get("s?offset=last").body()).isEqualTo("last");
    }

    @Test
    void offsetsOfADeletedTopicMatchNothing() throws Exception {
        node.topic("again", 1, StreamTopics.KEY, "true");
        StreamClient streams = new StreamClient(node.httpPort(), "again");
        String equal = offset(streams.put("s", TEXT, "old"));
        String beyond = offset(streams.post("s", TEXT, "old"));
        try (Admin admin = node.admin()) {
            admin.deleteTopics(List.of("again")).all().get();
        }
        await().atMost(TIMEOUT).until(() -> streams.put("s", TEXT, "new").statusCode() == 201);
        for (String old : List.of(equal, beyond)) {
            assertThat(streams.get("s?offset=" + old).statusCode()).isEqualTo(410);
            assertThat(streams.post("s", TEXT, "x", "if-match", old).statusCode())
                    .isEqualTo(412);
        }
    }

    private static List<String> values(TopicPartition partition) {
        try (KafkaConsumer<byte[], byte[]> consumer = node.consumer(partition)) {
            return StockClients.readAll(consumer).stream()
                    .map(it -> it.value() == null ? "" : new String(it.value(), UTF_8))
                    .toList();
        }
    }
}
