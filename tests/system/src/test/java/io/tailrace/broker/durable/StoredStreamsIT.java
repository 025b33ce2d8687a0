// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.StockClients.listOffset;
import static io.tailrace.broker.durable.StreamClient.JSON;
import static io.tailrace.broker.durable.StreamClient.TEXT;
import static io.tailrace.broker.durable.StreamClient.offset;
import static io.tailrace.broker.durable.StreamClient.producer;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.Causes;
import io.tailrace.broker.Harm;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Http;
import io.tailrace.support.LiveFiles;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Streams whose state and messages must come from the log, because the node has restarted. */
@Timeout(300)
final class StoredStreamsIT {

    private static final String MEGABYTE = "x".repeat(1_000_000);

    @TempDir
    Path dir;

    @Test
    void aRestartKeepsMessagesProducersAndSettings() throws Exception {
        try (BrokerFixture node = BrokerFixture.startToRestart(dir)) {
            StreamClient streams = new StreamClient(node.httpPort());
            streams.put("s", TEXT, "", "stream-ttl", "3600");
            streams.put("other", JSON, "");
            StringBuilder sent = new StringBuilder();
            for (int i = 0; i < 23; i++) {
                streams.post("s", TEXT, i + ",", producer("p" + i % 9, 1, i / 9));
                streams.post("other", JSON, Collections.nCopies(i * 20 + 1, 0).toString());
                sent.append(i).append(',');
            }
            String end = offset(streams.post("s", TEXT, "z", "stream-seq", "b"));
            node.restart();

            assertThat(streams.readAll("s")).isEqualTo(sent + "z");
            assertThat(streams.send("HEAD", "s").headers().map())
                    .containsEntry("stream-ttl", List.of("3600"))
                    .containsEntry("stream-next-offset", List.of(end));
            for (int i = 0; i < 23; i++) {
                assertThat(streams.post("s", TEXT, "again", producer("p" + i % 9, 1, i / 9))
                                .statusCode())
                        .isEqualTo(204);
            }
            assertThat(streams.post("s", TEXT, "zombie", producer("p0", 0, 0)).statusCode())
                    .isEqualTo(403);
            assertThat(streams.post("s", TEXT, "early", "stream-seq", "a").statusCode())
                    .isEqualTo(409);
            assertThat(streams.get("s?offset=" + end).body()).isEmpty();
        }
    }

    @Test
    void aReaderLearnsThatRetentionHasRemovedMessages() throws Exception {
        try (BrokerFixture node = BrokerFixture.startToRestart(dir);
                Admin admin = node.admin()) {
            TopicPartition partition = node.topic("streams", 1, StreamTopics.KEY, "true");
            StreamClient streams = new StreamClient(node.httpPort());
            streams.put("removed", TEXT, "a");
            streams.put("quiet", TEXT, "");
            String first = offset(streams.put("cut", TEXT, "a"));
            String second = offset(streams.post("cut", TEXT, "b", producer("a", 0, 0)));
            streams.post("cut", TEXT, "c", producer("b", 0, 0));
            streams.post("quiet", TEXT, "q");
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(4)))
                    .all()
                    .get();
            node.restart();

            assertThat(streams.get("removed").statusCode()).isEqualTo(404);
            assertThat(streams.post("cut", TEXT, "b", producer("a", 0, 0)).statusCode())
                    .isEqualTo(204);
            assertThat(streams.readAll("quiet")).isEqualTo("q");
            assertThat(streams.get("cut?offset=" + second).body()).isEqualTo("c");
            for (String lost : List.of("-1", first)) {
                HttpResponse<String> gone = streams.get("cut?offset=" + lost);
                assertThat(gone.statusCode()).isEqualTo(410);
                assertThat(streams.get("cut?offset="
                                        + gone.headers()
                                                .firstValue("tailrace-earliest-offset")
                                                .orElseThrow())
                                .body())
                        .isEqualTo("c");
            }
        }
    }

    @Test
    void compactionKeepsTheLastMessageAndTheVersion() throws Exception {
        try (BrokerFixture node = BrokerFixture.startToRestart(dir, "log.cleaner.backoff.ms", "100")) {
            node.topic(
                    "streams",
                    1,
                    StreamTopics.KEY,
                    "true",
                    "cleanup.policy",
                    "compact",
                    "segment.bytes",
                    "1048576",
                    "min.cleanable.dirty.ratio",
                    "0");
            StreamClient streams = new StreamClient(node.httpPort());
            streams.put("counter", TEXT, "1");
            streams.post("counter", TEXT, "2", producer("a", 0, 0));
            for (int i = 0; i < 20; i++) {
                streams.post("counter", TEXT, "2", producer("other" + i, 0, 0));
            }
            String version = offset(streams.post("counter", TEXT, "3", producer("b", 0, 0)));
            streams.put("filler", TEXT, MEGABYTE);
            streams.post("filler", TEXT, MEGABYTE);
            node.restart();
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> streams.get("counter").statusCode() == 410);
            node.restart();

            assertThat(streams.get("counter?offset=last").body()).isEqualTo("3");
            assertThat(streams.post("counter", TEXT, "3", producer("b", 0, 0)).statusCode())
                    .isEqualTo(204);
            assertThat(streams.post("counter", TEXT, "2", producer("a", 0, 0)).statusCode())
                    .isEqualTo(204);
            assertThat(streams.post("counter", TEXT, "4", "if-match", version).statusCode())
                    .isEqualTo(204);
        }
    }

    @Test
    @Causes(Harm.DAMAGED_REMOTE_OBJECT)
    void aStreamInAnUnreachableStoreIsUnavailableAndNotMissing() throws Exception {
        Path data = dir.resolve("node");
        try (BrokerFixture node = BrokerFixture.startToRestart(
                        data,
                        "remote.storage.to",
                        dir.resolve("store").toString(),
                        "log.retention.check.interval.ms",
                        "200");
                Admin admin = node.admin()) {
            TopicPartition partition = node.topic(
                    "streams",
                    1,
                    StreamTopics.KEY,
                    "true",
                    "remote.storage.enable",
                    "true",
                    "local.retention.bytes",
                    "1",
                    "segment.bytes",
                    "1048576");
            StreamClient streams = new StreamClient(node.httpPort());
            streams.put("old", TEXT, "a");
            streams.put("filler", TEXT, MEGABYTE);
            streams.post("filler", TEXT, MEGABYTE);
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> listOffset(admin, partition, OffsetSpec.earliestLocal()) > 0);
            List<Path> objects = LiveFiles.below(dir.resolve("store")).stream()
                    .filter(file -> file.toFile().length() > MEGABYTE.length())
                    .toList();
            assertThat(objects).hasSize(1);
            Files.move(objects.getFirst(), dir.resolve("away"));
            node.restart();

            var create = Http.CLIENT.sendAsync(
                    streams.request("PUT", "old", "b", "if-none-match", "*").build(),
                    HttpResponse.BodyHandlers.ofString());
            HttpResponse<String> read = streams.get("old");
            assertThat(read.statusCode()).isEqualTo(503);
            assertThat(read.body()).contains("remote store");
            assertThat(create.get().statusCode()).isEqualTo(503);

            Files.move(dir.resolve("away"), objects.getFirst());
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> streams.get("old").body().equals("a"));
            assertThat(streams.post("old", TEXT, "b").statusCode()).isEqualTo(204);
            assertThat(streams.readAll("old")).isEqualTo("ab");
        }
    }
}
