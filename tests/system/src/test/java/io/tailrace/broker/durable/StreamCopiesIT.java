// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.backups.Backups.command;
import static io.tailrace.broker.durable.StreamClient.TEXT;
import static io.tailrace.broker.durable.StreamClient.offset;
import static io.tailrace.broker.durable.StreamClient.producer;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backups.Backups;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Http;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restore and a mirror of a topic of streams. */
@Timeout(300)
final class StreamCopiesIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    static Path dir;

    private static Backups backups;
    private static BrokerFixture source;
    private static String first;
    private static String version;

    @BeforeAll
    static void start() throws Exception {
        backups = new Backups(dir.resolve("backup"));
        source = BrokerFixture.start(dir.resolve("source"), backups.settings());
        source.topic("orders", 2, StreamTopics.KEY, "true");
        StreamClient streams = new StreamClient(source.httpPort(), "orders");
        first = offset(streams.put("s", TEXT, "a"));
        version = offset(streams.post("s", TEXT, "b", producer("p", 0, 0)));
        streams.put("deleted", TEXT, "x");
        streams.send("DELETE", "deleted");
    }

    @AfterAll
    static void stop() {
        source.close();
    }

    @Test
    void aRestoredTopicKeepsOffsetsVersionsAndProducers() throws Exception {
        backups.awaitPoint();

        assertThat(command(source, "restore", "topic", "orders", "--as", "copy"))
                .endsWith("exit 0");

        assertContinues(new StreamClient(source.httpPort(), "copy"));
    }

    @Test
    void aMirroredTopicServesItsStreamsAfterTheSwitch() throws Exception {
        try (BrokerFixture target = BrokerFixture.start(dir.resolve("target"))) {
            assertThat(command(target, "mirror", source.address())).endsWith("exit 0");
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(
                            Http.get("http://127.0.0.1:" + target.httpPort() + "/v1/topics/orders/streams")
                                    .body())
                    .contains("when its mirror is switched"));
            StreamClient streams = new StreamClient(target.httpPort(), "orders");
            assertThat(streams.post("s", TEXT, "early").statusCode()).isEqualTo(503);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(command(target, "mirror", "switch", "orders", "--quiet-ms", "1"))
                            .endsWith("exit 0"));

            assertContinues(streams);
        }
    }

    private static void assertContinues(StreamClient streams) throws Exception {
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(streams.get("s?offset=" + first).body()).isEqualTo("b"));
        assertThat(streams.get("deleted").statusCode()).isEqualTo(404);
        assertThat(streams.post("s", TEXT, "b", producer("p", 0, 0)).statusCode())
                .isEqualTo(204);
        assertThat(streams.post("s", TEXT, "stale", "if-match", first).statusCode())
                .isEqualTo(412);
        assertThat(streams.post("s", TEXT, "c", "if-match", version).statusCode())
                .isEqualTo(204);
        assertThat(streams.readAll("s")).isEqualTo("abc");
    }
}
