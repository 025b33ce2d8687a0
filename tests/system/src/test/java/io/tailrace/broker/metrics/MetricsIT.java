// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.support.Eventually;
import io.tailrace.support.Golden;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The metrics that a node exposes to Prometheus, after Kafka clients and a browser have used it. */
@Timeout(120)
@Tag("smoke")
@Tag("slow")
final class MetricsIT {

    private static final Pattern NAME = Pattern.compile("\\b((?:tailrace|jvm|process)_[a-z_]+)\\{");

    @TempDir
    static Path dir;

    private static BrokerFixture broker;

    @BeforeAll
    static void start() {
        broker = BrokerFixture.start(dir, "http.port", "0");
        TopicPartition topic = broker.topic("measured", 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer()) {
            for (int i = 0; i < 20; i++) {
                var unused = producer.send(new ProducerRecord<>("measured", new byte[100]));
            }
        }
        try (KafkaConsumer<byte[], byte[]> consumer = broker.consumer(topic, "group.id", "behind")) {
            consumer.commitSync(Map.of(topic, new OffsetAndMetadata(7)));
        }
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void countsTheRequestsAndBytesOfKafkaClients() throws Exception {
        String scrape = scrape();
        assertThat(value(scrape, "tailrace_listener_request_seconds_count{api=\"produce\"}"))
                .isPositive();
        assertThat(value(scrape, "tailrace_listener_request_bytes_total{api=\"produce\"}"))
                .isGreaterThan(2_000);
        assertThat(value(scrape, "tailrace_log_appends_total")).isPositive();
        assertThat(value(scrape, "tailrace_log_append_bytes_total")).isGreaterThan(2_000);
        assertThat(value(scrape, "tailrace_log_sync_seconds_count")).isPositive();
        assertThat(value(scrape, "tailrace_log_bytes")).isGreaterThan(2_000);
        assertThat(value(scrape, "tailrace_disk_online{directory=\"" + dir + "\"}"))
                .isEqualTo(1);
        assertThat(value(scrape, "process_uptime_seconds")).isPositive();
    }

    @Test
    void reportsTheLagOfAGroup() {
        Eventually.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            String scrape = scrape();
            assertThat(value(scrape, "tailrace_group_lag_records{group=\"behind\",partition=\"0\",topic=\"measured\"}"))
                    .isEqualTo(13);
            assertThat(value(scrape, "tailrace_groups")).isEqualTo(1);
        });
    }

    /** KIP-714. */
    @Test
    void reportsMetricsThatClientsPush() throws Exception {
        try (Admin admin = broker.admin()) {
            ConfigResource subscription = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "sends");
            admin.incrementalAlterConfigs(Map.of(
                            subscription,
                            List.of(
                                    set("metrics", "org.apache.kafka.producer.record.send"),
                                    set("match", "client_id=shop.*"),
                                    set("interval.ms", "200"))))
                    .all()
                    .get(60, TimeUnit.SECONDS);
        }
        broker.topic("pushes", 1);
        try (KafkaProducer<byte[], byte[]> producer =
                broker.producer("client.id", "shop-7", "enable.metrics.push", "true")) {
            producer.send(new ProducerRecord<>("pushes", new byte[100])).get();
            Eventually.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> assertThat(scrape())
                    .containsPattern("\nkafka_producer_record_send_\\w+\\{client_id=\"shop-7\",\\S+} [1-9]"));
        }
    }

    private static AlterConfigOp set(String key, String value) {
        return new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    }

    @Test
    void countsBrowsersAndForgetsThemWhenTheyLeave() throws Exception {
        try (Socket socket =
                Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + broker.httpPort() + "/v1/socket"))) {
            socket.send("{\"type\":\"hello\"}");
            socket.send("{\"type\":\"sub\",\"id\":1,\"topic\":\"measured\",\"from\":\"earliest\","
                    + "\"credit\":{\"records\":5,\"bytes\":100000}}");
            socket.values(5);
            Eventually.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                String scrape = scrape();
                assertThat(value(scrape, "tailrace_gateway_sockets")).isEqualTo(1);
                assertThat(value(scrape, "tailrace_gateway_subscriptions")).isEqualTo(1);
                assertThat(value(scrape, "tailrace_gateway_delivered_records_total"))
                        .isEqualTo(5);
                assertThat(value(scrape, "tailrace_gateway_starved_total")).isEqualTo(1);
            });
        }
        Eventually.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            String scrape = scrape();
            assertThat(value(scrape, "tailrace_gateway_sockets")).isZero();
            assertThat(value(scrape, "tailrace_gateway_subscriptions")).isZero();
        });
    }

    @Test
    void countsTheTrafficOfATopicUntilItIsDeleted() throws Exception {
        TopicPartition topic = broker.topic("counted", 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer();
                KafkaConsumer<byte[], byte[]> consumer = broker.consumer(topic)) {
            for (int i = 0; i < 5; i++) {
                producer.send(new ProducerRecord<>("counted", new byte[100])).get();
            }
            BrokerFixture.poll(consumer, 5);
        }
        Eventually.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            String scrape = scrape();
            assertThat(value(scrape, "tailrace_topic_records_in_total{topic=\"counted\"}"))
                    .isEqualTo(5);
            assertThat(value(scrape, "tailrace_topic_records_out_total{topic=\"counted\"}"))
                    .isEqualTo(5);
            assertThat(value(scrape, "tailrace_topic_bytes_out_total{topic=\"counted\"}"))
                    .isEqualTo(value(scrape, "tailrace_topic_bytes_in_total{topic=\"counted\"}"))
                    .isGreaterThan(500);
        });
        try (Admin admin = broker.admin()) {
            admin.deleteTopics(List.of("counted")).all().get();
        }
        Eventually.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> assertThat(scrape())
                .doesNotContain("counted"));
    }

    @Test
    void alertsUseOnlyReportedMetrics() throws Exception {
        Set<String> watched = new TreeSet<>();
        Matcher names = Pattern.compile("\\b(tailrace|process)_[a-z_]+")
                .matcher(Files.readString(Golden.REPOSITORY.resolve("conf/prometheus-alerts.yml")));
        while (names.find()) {
            watched.add(names.group());
        }
        String scrape = scrape();
        assertThat(watched).hasSizeGreaterThan(10).allMatch(name -> scrape.contains("\n" + name));
    }

    @Test
    void theDashboardUsesOnlyReportedMetrics() throws Exception {
        JsonObject dashboard =
                new JsonObject(Files.readString(Golden.REPOSITORY.resolve("conf/grafana-dashboard.json")));
        Set<String> asked = new TreeSet<>();
        for (Object panel : dashboard.getJsonArray("panels")) {
            for (Object target : ((JsonObject) panel).getJsonArray("targets", new JsonArray())) {
                Matcher names = NAME.matcher(((JsonObject) target).getString("expr"));
                while (names.find()) {
                    asked.add(names.group(1));
                }
            }
        }
        String scrape = scrape();
        assertThat(asked).hasSizeGreaterThan(20).allMatch(name -> scrape.contains("\n" + name));
    }

    private static String scrape() throws Exception {
        HttpResponse<String> response = Http.get("http://127.0.0.1:" + broker.httpPort() + "/metrics");
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.headers().firstValue("content-type"))
                .hasValueSatisfying(type -> assertThat(type).contains("version=0.0.4"));
        return response.body();
    }

    private static double value(String scrape, String series) {
        return scrape.lines()
                .filter(line -> line.startsWith(series + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length() + 1)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + series));
    }
}
