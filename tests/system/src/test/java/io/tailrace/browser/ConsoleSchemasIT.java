// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static io.tailrace.broker.registry.AvroOrders.framed;
import static io.tailrace.broker.registry.AvroOrders.order;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.registry.AvroOrders;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Subjects and decoded records in the console. {@code -Dtailrace.full=true} searches a million orders. */
@Timeout(300)
@Tag("browser")
final class ConsoleSchemasIT {

    private static final int ORDERS = TestOptions.size(2_000, 1_000_000);
    private static final long LARGE = (1L << 62) + 1;

    private static final String SEARCH_BYTES =
            "performance.getEntriesByType('resource').filter((it) => it.name.endsWith('/search')).reduce((sum, it) => sum + it.transferSize, 0)";

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static Chromium browser;
    private static int orderId;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.start(dir.resolve("data"));
        browser = new Chromium(dir);
        orderId = topic("orders");
        int keyId = AvroOrders.register(node.httpPort(), "orders-key", "AVRO", "\"string\"");
        try (KafkaProducer<byte[], byte[]> producer = node.producer()) {
            var unused = producer.send(new ProducerRecord<>(
                    "orders", framed(keyId, (byte) 4, (byte) 'k', (byte) '1'), order(orderId, LARGE, "mira")));
            unused = producer.send(new ProducerRecord<>(
                    "orders",
                    framed(keyId, (byte) 4, (byte) 'k', (byte) '2'),
                    order(orderId, 2, "<b>zoe</b>" + "e".repeat(3_000))));
            unused = producer.send(new ProducerRecord<>("orders", order(4711, 3, "ada")));
        }
    }

    @AfterAll
    static void stop() {
        browser.close();
        node.close();
    }

    private static int topic(String name) throws Exception {
        node.topic(name, 1);
        return AvroOrders.register(node.httpPort(), name + "-value", "AVRO", AvroOrders.SCHEMA);
    }

    private static void open(String path) {
        browser.open("about:blank");
        browser.open(node.web() + "#" + path);
    }

    private static void await(String text) {
        browser.until(text, () -> browser.shows(text));
    }

    private static void fill(String name, String text) {
        browser.run(
                "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input', { bubbles: true }))",
                browser.find("dialog [name=" + name + "]"),
                text);
    }

    @Test
    void hidesTheRegistrysTopicAndOffersNoDeletionOfIt() {
        open("/topics");
        await("orders");
        assertThat(browser.shows("_schemas")).isFalse();

        browser.find("main .toolbar [type=checkbox]").click();
        await("_schemas");
        assertThat(browser.count("[aria-label='Select orders']")).isOne();
        assertThat(browser.count("[aria-label='Select _schemas']")).isZero();

        open("/topics/_schemas");
        browser.named("button", "More").click();
        await("Copy the topic");
        assertThat(browser.shows("Delete the topic")).isFalse();
        assertThat(browser.shows("Delete all records")).isFalse();
    }

    @Test
    void showsDecodedKeysValuesAndColumnsOrTheReason() {
        open("/topics/orders?from=oldest");
        await("1 of 3 values on this page are not decoded: the registry has no schema with id 4711");
        assertThat(browser.find(".record .record-key").getText()).isEqualTo("k1");
        browser.named("button", "Columns").click();
        await("There are id, customer.name");
        fill("fields", "id, customer.city");
        browser.named("button", "Show").click();
        browser.until(
                "the columns",
                () -> browser.count("td.record-field") == 6 && browser.count("td.record-field [title]") == 0);
        assertThat(browser.find("td.record-field").getText()).isEqualTo(Long.toString(LARGE));
        browser.find(".record").click();
        await("\"status\": \"SHIPPED\"");
        browser.picture("decoded-records");
        assertThat(browser.barriers()).isEmpty();
        browser.named("a", "Avro, id " + orderId).click();
        browser.named("h1", "orders-value");

        for (String filter : new String[] {"key:k1", "json.id:" + LARGE, "shipped"}) {
            open("/topics/orders?filter=" + filter);
            await("at the end");
            assertThat(browser.count(".record")).as(filter).isOne();
            assertThat(browser.find(".record .record-key").getText()).isEqualTo("k1");
        }
    }

    @Test
    void writesJsonInTheFormatOfTheSubjectAndShowsItLive() throws Exception {
        topic("typed");
        open("/topics/typed?from=live&filter=shipped");
        await("Waiting for records");
        browser.named("button", "Produce").click();
        await("store the value in the format of typed-value");
        fill("value", "{\"id\":1}");
        browser.find("dialog [type=submit]").click();
        await("does not match version 1 of typed-value");
        browser.picture("produce-with-schema");
        fill(
                "value",
                "{\"id\":" + LARGE
                        + ",\"customer\":{\"name\":\"mira\",\"city\":\"Zürich\"},\"total\":12.5,\"status\":\"SHIPPED\"}");
        browser.find("dialog [type=submit]").click();
        await("1 shown");
        assertThat(browser.find(".record .value").getText()).contains(Long.toString(LARGE));

        browser.find(".record").click();
        browser.named("button", "Produce again").click();
        await("store the value");
        String json = browser.find("dialog [name=value]").getDomProperty("value");
        fill("value", json.replace("mira", "zoe"));
        browser.find("dialog [type=submit]").click();
        try (KafkaConsumer<byte[], byte[]> consumer = node.consumer(new TopicPartition("typed", 0))) {
            assertThat(BrokerFixture.poll(consumer, 2))
                    .extracting(it -> it.value())
                    .containsExactly(order(orderId, LARGE, "mira"), order(orderId, LARGE, "zoe"));
        }
    }

    @Test
    void checksRegistersAndComparesVersions() throws Exception {
        topic("returns");
        open("/schemas");
        browser.named("a", "orders-key");
        browser.picture("subjects");
        assertThat(browser.barriers()).isEmpty();
        browser.named("a", "returns-value").click();
        await("orders-value, version 1");

        browser.named("button", "New version").click();
        String withReason = AvroOrders.SCHEMA.replace(
                "{\"name\":\"total\",\"type\":\"double\"}", "{\"name\":\"reason\",\"type\":\"string\"}");
        fill("schema", withReason);
        browser.named("button", "Check").click();
        assertThat(browser.find(".verdict li").getText()).contains("reason");
        browser.picture("compatibility");
        assertThat(browser.barriers()).isEmpty();
        fill("schema", withReason.replace("\"reason\",", "\"reason\",\"default\":\"\","));
        browser.named("button", "Register").click();

        await("2 versions");
        assertThat(browser.find(".versions del").getText()).contains("total");
        assertThat(browser.find(".versions ins").getText()).contains("reason");
        browser.picture("subject");
        assertThat(browser.barriers()).isEmpty();
        browser.narrow(390);
        try {
            browser.picture("subject-phone");
            assertThat(browser.number("document.documentElement.scrollWidth")).isLessThanOrEqualTo(390);
            assertThat(browser.number("document.querySelector('.nav').scrollWidth"))
                    .isLessThanOrEqualTo(390);
        } finally {
            browser.widen();
        }
    }

    @Test
    void findsOneOrderByAFieldWithoutLoadingTheOthers() throws Exception {
        topic("many");
        try (KafkaProducer<byte[], byte[]> producer = node.producer()) {
            for (int i = 0; i < ORDERS; i++) {
                var unused = producer.send(new ProducerRecord<>("many", order(orderId, i, "customer " + i)));
            }
        }
        for (int round = 0; round < TestOptions.size(1, 3); round++) {
            open("/topics/many?filter=json.id:7");
            await("at the end");
            int bytes = browser.number(SEARCH_BYTES);
            System.out.printf(
                    "one of %d orders: %d ms, %d bytes%n", ORDERS, browser.number("performance.now()"), bytes);
            assertThat(browser.find(".record .value").getText()).contains("customer 7");
            assertThat(browser.count(".record")).isOne();
            assertThat(bytes).isBetween(1, 20_000 + ORDERS / 20);
        }
    }
}
