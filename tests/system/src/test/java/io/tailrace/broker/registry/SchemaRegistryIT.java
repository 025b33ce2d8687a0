// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import static io.tailrace.broker.registry.RegistryHttp.body;
import static io.tailrace.broker.registry.RegistryHttp.schema;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The registry of one node, over HTTP and through its topic. Each test begins without the topic. */
@Tag("smoke")
@Tag("slow")
class SchemaRegistryIT {

    private static final String TOPIC = "_schemas";

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static RegistryHttp registry;
    private static RegistryHttp ownPort;

    @BeforeAll
    static void start() throws IOException {
        ownPort = new RegistryHttp(FreePorts.one());
        broker = BrokerFixture.startToRestart(
                dir,
                "schema.registry.port",
                "" + ownPort.port(),
                "http.allowed.origins",
                "https://tools.example",
                "log.cleaner.backoff.ms",
                "50");
        registry = new RegistryHttp(broker.httpPort());
    }

    @AfterEach
    void deleteTopic() throws Exception {
        try (Admin admin = broker.admin()) {
            if (admin.listTopics().names().get().contains(TOPIC)) {
                configure(Map.of("internal.topic.protection.enable", "false"));
                admin.deleteTopics(List.of(TOPIC)).all().get();
            }
        }
        assertThat(registry.get("/subjects?deleted=true")).isEqualTo("[]");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void bothPortsServeTheRegistry() {
        assertThat(ownPort.register("orders%2Fnew-value", schema("Order"))).isEqualTo(1);
        HttpResponse<String> subjects = registry.send("GET", "/subjects/", "");
        assertThat(subjects.body()).isEqualTo("[\"orders/new-value\"]");
        assertThat(subjects.headers().firstValue("content-type")).hasValue(RegistryHttp.CONTENT_TYPE);
        assertThat(ownPort.get("/")).isEqualTo("{}");
        assertThat(ownPort.error("GET", "/v1/topics", "")).isEqualTo(404);
        assertThat(new RegistryHttp(registry.port(), "Confluent-Accept-Unknown-Properties", "true")
                        .get("/schemas/ids/1"))
                .contains("\"guid\"");
    }

    @Test
    void aNodeDoesNotStartIfTheRegistrysPortIsTaken(@TempDir Path other) {
        assertThatThrownBy(() -> BrokerFixture.start(other, "schema.registry.port", "" + ownPort.port()))
                .hasMessageContaining("schema.registry.port");
    }

    @Test
    void aDisabledRegistrySaysSo(@TempDir Path other) {
        try (BrokerFixture node = BrokerFixture.start(other, "schema.registry.enable", "false")) {
            HttpResponse<String> response =
                    new RegistryHttp(node.httpPort()).send("POST", "/subjects/s/versions", body("\"int\""));
            assertThat(response.statusCode()).isEqualTo(404);
            assertThat(response.body()).contains("schema.registry.enable=false");
        }
    }

    @Test
    void everyErrorHasConfluentsBodyAndCreatesNoTopic() throws Exception {
        String versions = "/subjects/s/versions";
        assertThat(registry.error("GET", "/subjects/s/unknown", "")).isEqualTo(404);
        assertThat(registry.error("GET", "/subjects/s/metadata", "")).isEqualTo(40401);
        assertThat(registry.error("GET", "/schemas/ids/1", "")).isEqualTo(40403);
        assertThat(registry.error("PATCH", "/config", "{}")).isEqualTo(405);
        assertThat(registry.error("POST", versions, "[")).isEqualTo(400);
        assertThat(registry.error("POST", versions, body("{"))).isEqualTo(42201);
        assertThat(registry.error("POST", versions, body(schema("A".repeat(1_100_000)))))
                .isEqualTo(42209);
        assertThat(registry.error("POST", versions, body(schema("A".repeat(2_100_000)))))
                .isEqualTo(42209);
        for (String type : List.of("text/plain", "application/x-www-form-urlencoded")) {
            assertThat(new RegistryHttp(registry.port(), "content-type", type).error("POST", versions, body("\"int\"")))
                    .isEqualTo(415);
        }
        try (Admin admin = broker.admin()) {
            assertThat(admin.listTopics().names().get()).doesNotContain(TOPIC);
        }
    }

    @Test
    void findsAVersionBySeveralPropertiesOfItsMetadata() {
        String versions = "/subjects/s/versions";
        String body = "{\"schema\":\"\\\"int\\\"\",\"metadata\":{\"properties\":{\"team\":\"shop\",\"major\":\"%d\"}}}";
        registry.ok("POST", versions, body.formatted(1));
        registry.ok("POST", versions, body.formatted(2));

        String ofTeam = "/subjects/s/metadata?key=team&value=shop";
        assertThat(registry.get(ofTeam)).contains("\"version\":2");
        assertThat(registry.get(ofTeam + "&key=major&value=1")).contains("\"version\":1");
    }

    @Test
    void onlyNamedOriginsMayUseIt() {
        assertThat(new RegistryHttp(ownPort.port(), "origin", "http://localhost:5173").error("GET", "/subjects", ""))
                .isEqualTo(40301);
        HttpResponse<String> preflight = new RegistryHttp(
                        registry.port(), "origin", "https://tools.example", "access-control-request-method", "PUT")
                .send("OPTIONS", "/config", "");
        assertThat(preflight.statusCode()).isEqualTo(204);
        assertThat(preflight
                        .headers()
                        .firstValue("access-control-allow-methods")
                        .orElseThrow())
                .contains("PUT");
    }

    @Test
    void theHighestIdSurvivesDeletionCompactionAndRestart() throws Exception {
        registry.register("kept", schema("Kept"));
        assertThat(registry.register("gone", schema("Gone"))).isEqualTo(2);
        registry.deletePermanently("gone");
        configure(Map.of("segment.ms", "1", "min.cleanable.dirty.ratio", "0", "delete.retention.ms", "0"));
        await().atMost(Duration.ofSeconds(120)).untilAsserted(() -> {
            registry.ok("PUT", "/config", "{\"compatibility\":\"FULL\"}"); // closes the segment
            assertThat(values()).noneMatch(value -> value.contains("Gone"));
        });
        broker.restart();
        awaitBody("/subjects?deleted=true", "[\"kept\"]");
        assertThat(registry.register("new", schema("New"))).isEqualTo(3);
    }

    @Test
    void loadsACopiedTopic() {
        broker.topic(TOPIC, 1, "cleanup.policy", "compact");
        try (KafkaProducer<byte[], byte[]> copier = broker.producer("compression.type", "gzip")) {
            copier.send(record("{'keytype':'NOOP','magic':0}", null));
            copier.send(record("not JSON", "at all"));
            copier.send(record(
                    "{'subject':'old','version':4,'magic':0,'keytype':'SCHEMA'}",
                    "{'subject':'old','version':4,'id':100041,'schema':'\\'int\\''}"));
        }
        awaitBody("/subjects/old/versions", "[4]");
        assertThat(registry.get("/schemas/ids/100041/schema")).isEqualTo("\"int\"");
        assertThat(registry.register("old", "\"long\"")).isEqualTo(100_042);
    }

    @Test
    void writesNothingToATopicThatRetentionWouldEmpty() {
        broker.topic(TOPIC, 1);
        assertThat(registry.send("POST", "/subjects/s/versions", body("\"int\""))
                        .body())
                .contains("50001", "cleanup.policy=compact");
    }

    /** A node on a busy machine may still load the topic. */
    private static void awaitBody(String path, String body) {
        await().atMost(Duration.ofSeconds(120))
                .untilAsserted(() -> assertThat(registry.get(path)).isEqualTo(body));
    }

    private static ProducerRecord<byte[], byte[]> record(String key, String value) {
        return new ProducerRecord<>(
                TOPIC,
                key.replace('\'', '"').getBytes(UTF_8),
                value == null ? null : value.replace('\'', '"').getBytes(UTF_8));
    }

    private static void configure(Map<String, String> settings) throws Exception {
        List<AlterConfigOp> changes = settings.entrySet().stream()
                .map(it -> new AlterConfigOp(new ConfigEntry(it.getKey(), it.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), changes))
                    .all()
                    .get();
        }
    }

    private static List<String> values() {
        List<String> values = broker.readAll(TOPIC, 1).stream()
                .map(it -> it.value() == null ? "" : it.value())
                .toList();
        assertThat(values).anyMatch(value -> value.contains("Kept"));
        return values;
    }
}
