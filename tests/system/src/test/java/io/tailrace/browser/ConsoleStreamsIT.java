// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.durable.StreamClient;
import io.tailrace.cluster.metadata.StreamTopics;
import java.net.URLEncoder;
import java.nio.file.Path;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console on a node with a rack and a topic of durable streams. */
@Timeout(300)
@Tag("browser")
final class ConsoleStreamsIT {

    private static final String MARKUP = "<img src=x> & co*";
    private static final String QUOTED = "say \"hi\"";

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static Chromium browser;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.start(dir, "broker.rack", "a");
        node.topic("plain", 1);
        node.topic("streams", 2, StreamTopics.KEY, "true");
        StreamClient streams = new StreamClient(node.httpPort());
        for (int i = 0; i < 55; i++) {
            assertThat(streams.put("answer-" + i, TEXT, "piece " + i).statusCode())
                    .isEqualTo(201);
        }
        streams.post("answer-7", TEXT, "the end", "stream-closed", "true");
        streams.put(path(MARKUP), TEXT, "of the markup");
        streams.put(path(MARKUP + "more"), TEXT, "of a longer name");
        streams.put(path(QUOTED), TEXT, "of the quotes");
        browser = new Chromium();
    }

    private static String path(String name) {
        return URLEncoder.encode(name, UTF_8).replace("+", "%20");
    }

    @AfterAll
    static void stop() {
        browser.close();
        node.close();
    }

    @Test
    void listsStreamsInPagesAndByPrefix() {
        browser.open(node.web() + "#/topics/streams");
        browser.named("a", "Streams").click();
        browser.until("the first page", () -> browser.shows("50 streams so far"));
        browser.picture("streams");
        browser.scheme("light");
        assertThat(browser.barriers()).isEmpty();
        browser.named("button", "Load more").click();
        browser.until("all streams", () -> browser.shows("58 streams,"));
        assertThat(browser.count("tbody tr")).isEqualTo(58);
        assertThat(browser.shows("Load more")).isFalse();
        assertThat(browser.shows(MARKUP)).isTrue();
        assertThat(browser.count("main img")).isZero();

        browser.find("main input[type=search]").sendKeys("answer-7");
        browser.until("one stream", () -> browser.shows("1 stream,"));
        browser.reload();
        browser.until("the same search", () -> browser.shows("1 stream,"));
        assertThat(browser.shows("answer-7 closed text/plain 2")).isTrue();
        browser.find("main input[type=search]").sendKeys("x");
        browser.until("no stream", () -> browser.shows("No name begins with"));
        assertThat(browser.complaints()).isEmpty();
    }

    @Test
    void aNameLeadsToItsRecords() {
        for (String[] stream : new String[][] {{MARKUP, "of the markup"}, {QUOTED, "of the quotes"}}) {
            browser.open(node.web() + "#/topics/streams/streams?prefix=" + path(stream[0]));
            browser.named("a", stream[0]).click();
            browser.until("its record", () -> browser.shows(stream[1]) && browser.shows("at the end"));
            assertThat(browser.shows("· 1 shown")).isTrue();
        }
    }

    @Test
    void offersOnlyOperationsThatTheTopicSupports() {
        browser.open(node.web() + "#/topics/plain");
        browser.named("h1", "plain");
        assertThat(text()).contains("Produce", "Write a file", "Add partitions").doesNotContain("Streams");
        browser.open(node.web() + "#/topics/streams");
        browser.until("records", () -> browser.shows("piece"));
        assertThat(text())
                .contains("Streams", "Delete the topic")
                .doesNotContain("Produce", "Write a file", "Add partitions");
    }

    /** Includes the items of closed menus. */
    private static String text() {
        return (String) browser.run("return document.querySelector('main').textContent");
    }

    @Test
    void theOverviewShowsBytesBetweenRacks() {
        try (KafkaConsumer<byte[], byte[]> consumer =
                node.consumer(new TopicPartition("streams", 0), "client.rack", "b")) {
            BrokerFixture.poll(consumer, 1);
        }
        browser.open(node.web() + "#/");
        browser.until("the consumer's bytes", () -> browser.find("[aria-label='Traffic between racks']")
                .getText()
                .matches("(?s).*consumer[^\n]*/s\\s+[1-9].*"));
        browser.run(
                "document.querySelector(\"[aria-label='Traffic between racks']\").scrollIntoView({ block: 'center' })");
        browser.picture("racks");
    }
}
