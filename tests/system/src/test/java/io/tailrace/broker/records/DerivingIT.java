// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.records;

import static io.tailrace.broker.BrokerFixture.await;
import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeParts;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.backups.Backups;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.cluster.bus.DeleteRecords;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewPreview;
import io.tailrace.protocol.view.ViewStatus;
import io.tailrace.protocol.view.ViewStatus.State;
import io.tailrace.support.Eventually;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Views on a real node, as Kafka's clients see them. {@code DeriverTest} has the rules for single records. */
class DerivingIT {

    private static final long STARTED_MS = System.currentTimeMillis();

    @TempDir
    static Path directory;

    private static BrokerFixture node;
    private static Admin admin;

    @BeforeAll
    static void start() throws IOException {
        node = BrokerFixture.startToRestart(
                directory.resolve("data"), "num.partitions", "3", "transaction.state.log.num.partitions", "1");
        admin = node.admin();
        assertThat(directory.resolve("data/stores")).as("a node without views").doesNotExist();
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    @Test
    void aViewHasTheCommittedRowsOfAllPartitionsAndNoOtherWriter() throws Exception {
        create("tickets");
        eventually(() -> assertThat(status("tickets").cause()).contains("does not exist yet"));
        node.topic("tickets.source", 2);
        node.produce(3_000, id -> row("tickets", id % 2, id, "a"));
        try (var producer = node.stringProducer("transactional.id", "writer", "compression.type", "lz4")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(row("tickets", 0, 0, "aborted")).get();
            eventually(() -> assertThat(status("tickets").cause()).contains("open transaction"));
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(row("tickets", 1, 1, "b")).get();
            producer.send(new ProducerRecord<>("tickets.source", 0, "2", null)).get();
            producer.commitTransaction();
        }
        admin.createPartitions(Map.of("tickets.source", NewPartitions.increaseTo(3)))
                .all()
                .get();
        node.produce(1, any -> row("tickets", 2, 3, "c"));

        eventually(() -> assertThat(rows(node, "tickets"))
                .hasSize(2_999)
                .containsKeys("a/0", "b/1", "c/3")
                .doesNotContainKey("a/2"));
        assertThat(rows(node, "tickets")).containsEntry("b/1", "{\"id\":1}");
        awaitState("tickets", State.CURRENT);
        try (var producer = node.textProducer()) {
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("tickets", "a/9", "{}"))
                            .get())
                    .hasMessageContaining("read-only");
        }
        eventually(() -> assertThat(Http.get(node.web() + "metrics").body())
                .containsPattern("tailrace_view_rows\\{.*view=\"tickets\".*} 2999"));
        ViewPreview preview = await(NodeParts.views(node)
                .preview(ViewDefinition.of(definition("tickets")).orElseThrow(), any -> true));
        assertThat(preview.columns()).containsExactly("id", "tenant", "secret");
        assertThat(preview.rows()).hasSize(5).containsEntry("c/3", "{\"id\":3}");
    }

    @Test
    void aDroppedPartitionOfMySqlHaltsAnIdleViewAndRefusesANewOne() throws Exception {
        String origin = "'source':{'connector':'mysql','name':'my','db':'db','table':'source'}";
        String drop = "{" + origin + ",'ddl':'ALTER TABLE source DROP PARTITION old'}";
        String row = "{'op':'c','after':{'id':%d,'tenant':'a'}," + origin + "}";
        node.topic("my", 1);
        node.topic("my.db.source", 2);
        write("my", 1, null, drop);
        write("my.db.source", 2, "1", row.formatted(1));
        create("my.db");
        awaitState("my.db", State.CURRENT);
        assertThat(objections("my.db", any -> true))
                .as("a statement before the first row")
                .isEmpty();

        write("my", 3, null, drop);

        assertThat(awaitState("my.db", State.HALTED).cause()).contains("offset 1 of my", "partition");
        assertThat(objections("my.db", any -> true)).singleElement().asString().contains("new snapshot");
        write("my.db.source", 4, "2", row.formatted(2));
        write("my.db.source", 5, null, row.formatted(3));
        set("my.db", ViewDefinition.SKIP, status("my.db").skip());
        eventually(() -> assertThat(status("my.db").cause()).contains("no key"));
        set("my.db", ViewDefinition.SKIP, status("my.db").skip());
        awaitState("my.db", State.CURRENT);
        assertThat(rows(node, "my.db")).containsOnlyKeys("a/1", "a/2");
    }

    @Test
    void theSettingsOfItsConnectorRefuseANewViewForAUserWhoMayReadThem() throws Exception {
        String settings = "{'properties':{'connector.class':'io.debezium.connector.postgresql.PostgresConnector',"
                + "'topic.prefix':'%s','database.password':'hunter2','transforms':'u',"
                + "'transforms.u.type':'io.debezium.transforms.ExtractNewRecordState',"
                + "'transforms.u.delete.tombstone.handling.mode':'%s'}}";
        node.topic("connect-configs", 1, "cleanup.policy", "compact");
        node.topic("flat.source", 1);
        node.produce(1, id -> row("flat", 0, id, "a"));
        write("connect-configs", 1, "connector-flat", settings.formatted("flat", "drop"));
        write("connect-configs", 2, "connector-other", settings.formatted("other", "tombstone"));

        assertThat(objections("flat", any -> true))
                .singleElement()
                .asString()
                .contains("connector 'flat'", "delete.tombstone.handling.mode=tombstone")
                .doesNotContain("hunter2");
        assertThat(objections("flat", any -> false)).isEmpty();

        write("connect-configs", 3, "connector-flat", settings.formatted("flat", "tombstone"));
        assertThat(objections("flat", any -> true)).isEmpty();

        node.produce(1, id -> {
            var row = row("flat", 0, id, "a");
            row.headers().add("__debezium.context.connectorName", "postgresql".getBytes(UTF_8));
            return row;
        });
        assertThat(preview("flat", any -> true).warnings()).noneMatch(it -> it.contains("not checked"));
        assertThat(preview("flat", any -> false).warnings()).anyMatch(it -> it.contains("not checked"));
    }

    private static void write(String topic, int second, String key, String json) {
        long timestampMs = STARTED_MS + 1_000L * second;
        node.produce(1, any -> new ProducerRecord<>(topic, 0, timestampMs, key, json.replace('\'', '"')));
    }

    private static List<String> objections(String view, Predicate<String> mayRead) {
        return preview(view, mayRead).objections();
    }

    private static ViewPreview preview(String view, Predicate<String> mayRead) {
        return await(NodeParts.views(node)
                .preview(ViewDefinition.of(definition(view)).orElseThrow(), mayRead));
    }

    @Test
    void aLostStartAndAnUnreadableKeyNeedConsentAndAnotherSourceHalts() throws Exception {
        TopicPartition source = node.topic("halting.source", 1);
        node.produce(4, id -> id == 2 ? new ProducerRecord<>(source.topic(), "{}") : row("halting", 0, id, "a"));
        admin.deleteRecords(Map.of(source, RecordsToDelete.beforeOffset(1)))
                .all()
                .get();
        create("halting");

        assertThat(awaitState("halting", State.HALTED).cause()).contains("lost its records before offset 1");
        set("halting", ViewDefinition.ACCEPT_INCOMPLETE, "true");
        eventually(() -> assertThat(status("halting").cause()).contains("offset 2 of partition 0", "no key"));
        assertThat(NodeParts.views(node).problems()).anyMatch(it -> it.code().equals("view-halted"));
        set("halting", ViewDefinition.SKIP, status("halting").skip());
        awaitState("halting", State.CURRENT);
        assertThat(rows(node, "halting")).containsOnlyKeys("a/1", "a/3");

        admin.deleteTopics(List.of(source.topic())).all().get();
        node.topic(source.topic(), 1);
        node.produce(9, id -> row("halting", 0, id, "b"));
        eventually(() -> assertThat(status("halting").cause()).contains("another of that name"));
        assertThat(rows(node, "halting")).containsOnlyKeys("a/1", "a/3");

        Path store = store("halting");
        assertThat(store).isDirectory();
        admin.deleteTopics(List.of("halting")).all().get();
        eventually(() -> assertThat(store.getParent())
                .isDirectoryNotContaining(it -> it.toString().startsWith(store.toString())));
    }

    @Test
    void aRestartRepeatsNothingAlthoughTheStoreIsDamagedAndTheSourceHasExpired() throws Exception {
        TopicPartition source = node.topic("restarted.source", 1);
        node.produce(3, id -> row("restarted", 0, id, "a"));
        create("restarted");
        awaitState("restarted", State.CURRENT);
        admin.deleteRecords(Map.of(source, RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
        Files.writeString(store("restarted").resolve("CURRENT"), "damaged");

        node.restart();
        node.produce(1, id -> row("restarted", 0, id, "b"));

        awaitKeys(node, "restarted", "a/0", "a/1", "a/2", "a/0", "b/0");
    }

    @Test
    void noInterfaceTrimsAViewASchedulingTopicOrACompactedTopic() throws Exception {
        node.topic("kept.source", 1);
        node.produce(3, id -> row("kept", 0, id, "a"));
        create("kept");
        node.topic("timers", 1, "schedule.target", "kept.source");
        node.topic("compacted", 1, "cleanup.policy", "compact");
        awaitState("kept", State.CURRENT);

        for (String topic : List.of("kept", "timers", "compacted")) {
            assertThatThrownBy(() -> trim(topic)).hasCauseInstanceOf(PolicyViolationException.class);
            TypedLine command = TypedLine.run(node.address(), new byte[0], "topics", "trim", topic, "--before", "0s");
            assertThat(command.code()).isOne();
            assertThat(command.complaints()).contains("is compacted");
            URI records = URI.create(node.web() + "v1/admin/topics/" + topic + "/records");
            assertThat(Http.send(HttpRequest.newBuilder(records).DELETE()).body())
                    .contains("policy-violation", "is compacted");
        }
        assertThat(rows(node, "kept")).hasSize(3);

        assertThatThrownBy(() -> set("timers", "cleanup.policy", "compact,delete"))
                .hasMessageContaining("cleanup.policy=compact");
        set("compacted", "cleanup.policy", "compact,delete");
        trim("compacted");
    }

    @Test
    void aViewThatTheLastReleaseHasTrimmedHaltsWhenItsStoreIsBuiltAgain() throws Exception {
        node.topic("trimmed.source", 1);
        node.produce(3, id -> row("trimmed", 0, id, "a"));
        create("trimmed");
        awaitState("trimmed", State.CURRENT);
        NodeParts.askShard(
                node,
                new TopicPartition("trimmed", 0),
                key -> new DeleteRecords(0, List.of(new DeleteRecords.Part(key, -1))));
        node.produce(1, id -> row("trimmed", 0, id, "b"));
        eventually(() -> assertThat(rows(node, "trimmed")).containsKey("b/0"));
        Files.writeString(store("trimmed").resolve("CURRENT"), "damaged");

        node.restart();

        assertThat(awaitState("trimmed", State.HALTED).cause()).contains("its own log was trimmed");
        admin.deleteTopics(List.of("trimmed")).all().get();
    }

    private static void trim(String topic) throws Exception {
        admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(-1)))
                .all()
                .get();
    }

    @Test
    void sourceTenantAndLogOfAViewCannotChange() throws Exception {
        create("fixed");
        node.topic("plain", 1);
        set("fixed", ViewDefinition.TYPES, "id:numeric");

        assertThat(image(node, "fixed").partitions()).hasSize(1);
        assertThat(image(node, "fixed").configs()).containsEntry("max.compaction.lag.ms", "86400000");
        for (String key : List.of(ViewDefinition.SOURCE, ViewDefinition.BY)) {
            assertThatThrownBy(() -> set("fixed", key, "other")).hasMessageContaining("Create another view");
        }
        assertThatThrownBy(() -> set("fixed", ViewDefinition.COLUMNS, "secret")).hasMessageContaining("view.columns");
        assertThatThrownBy(() -> set("fixed", ViewDefinition.TYPES, "secret:text"))
                .hasMessageContaining("not in view.columns");
        assertThatThrownBy(() -> set("fixed", ViewDefinition.SKIP, "7")).hasMessageContaining("PARTITION:OFFSET");
        assertThatThrownBy(() -> set("fixed", "cleanup.policy", "compact,delete"))
                .hasMessageContaining("cleanup.policy=compact");
        assertThatThrownBy(() -> set("fixed", "segment.bytes", "1048576")).hasMessageContaining("at least");
        assertThatThrownBy(() -> create("fixed.source")).hasMessageContaining("is the source of a view");
        assertThatThrownBy(() -> set("plain", ViewDefinition.BY, "tenant")).hasMessageContaining("only to a view");
        assertThatThrownBy(() -> admin.createPartitions(Map.of("fixed", NewPartitions.increaseTo(2)))
                        .all()
                        .get())
                .hasMessageContaining("one partition");
        assertThatThrownBy(() -> StockClients.createTopics(
                        admin, new NewTopic("wide", 2, (short) 1).configs(definition("wide"))))
                .hasMessageContaining("one partition");
    }

    @Test
    void aRegistrysRecordsKeepTheirRowWhenTheSchemaOfTheirKeysChanges() throws Exception {
        String id = "{'name':'id','type':'long'}";
        byte oldKey = register("avro.source-key", id.replace("long", "int"));
        byte newKey = register("avro.source-key", id);
        byte value = register("avro.source-value", "{'name':'tenant','type':['null','string']}");
        node.topic("avro.source", 1);
        try (var producer = node.producer()) {
            producer.send(new ProducerRecord<>(
                            "avro.source", new byte[] {0, 0, 0, 0, oldKey, 10}, new byte[] {0, 0, 0, 0, value, 2, 2, 'a'
                            }))
                    .get();
            producer.send(new ProducerRecord<>(
                            "avro.source", new byte[] {0, 0, 0, 0, newKey, 10}, new byte[] {0, 0, 0, 0, value, 2, 2, 'b'
                            }))
                    .get();
            producer.send(new ProducerRecord<>(
                            "avro.source", new byte[] {0, 0, 0, 0, newKey, 12}, new byte[] {0, 0, 0, 0, value, 9}))
                    .get();
        }
        create("avro");

        assertThat(awaitState("avro", State.CURRENT).lastUnreadable()).contains("offset 2", "does not match schema");
        assertThat(rows(node, "avro")).isEqualTo(Map.of("b/5", "{\"id\":5}"));
    }

    @Test
    void protobufAndJsonSchemaAreSourcesToo() throws Exception {
        byte key = register("mixed.source-key", "JSON", "{\"type\":\"integer\"}");
        byte value = register(
                "mixed.source-value",
                "PROTOBUF",
                "syntax = \"proto3\"; message R { int32 id = 1; int64 tenant_id = 2; }");
        node.topic("mixed.source", 1);
        try (var producer = node.producer()) {
            producer.send(new ProducerRecord<>("mixed.source", new byte[] {0, 0, 0, 0, key, '0'}, new byte[] {
                        0, 0, 0, 0, value, 0, 16, 7, 24, 1
                    }))
                    .get();
        }
        node.topic(
                "mixed",
                1,
                ViewDefinition.SOURCE,
                "mixed.source",
                ViewDefinition.BY,
                "tenant_id",
                ViewDefinition.COLUMNS,
                "id");

        assertThat(awaitState("mixed", State.CURRENT).lastUnreadable()).isEmpty();
        assertThat(rows(node, "mixed")).isEqualTo(Map.of("7/0", "{\"id\":0}"));
    }

    private static byte register(String subject, String field) {
        String schema = ("{'type':'record','name':'R','fields':[" + field + "]}").replace('\'', '"');
        return register(subject, "AVRO", schema);
    }

    private static byte register(String subject, String type, String schema) {
        var response = Eventually.await()
                .until(
                        () -> Http.post(
                                node.web() + "subjects/" + subject + "/versions",
                                JsonObject.of("schemaType", type, "schema", schema)
                                        .encode()),
                        it -> it.statusCode() < 500);
        return new JsonObject(response.body()).getInteger("id").byteValue();
    }

    @Test
    void viewsContinueAfterTheSwitchOfAMirrorAndAfterARestore(@TempDir Path other) throws Exception {
        node.topic("moved.source", 1);
        node.produce(2, id -> row("moved", 0, id, "a"));
        create("moved");
        awaitState("moved", State.CURRENT);
        Backups backups = new Backups(other.resolve("backup"));
        try (BrokerFixture copy =
                        BrokerFixture.start(other.resolve("data"), backups.settings("backup.interval.ms", "500"));
                Admin its = copy.admin()) {
            assertThat(Backups.command(
                            copy, "mirror", node.address(), "--topics", "moved.*", "--skip", "groups,rules,quotas"))
                    .endsWith("exit 0");
            StockClients.createTopics(its, new NewTopic("beside", 1, (short) 1).configs(definition("moved")));
            eventually(() -> assertThat(await(NodeParts.views(copy).status(image(copy, "moved")))
                            .state())
                    .isEqualTo(State.IMPORTING));
            node.produce(1, id -> row("moved", 0, id, "b"));
            awaitKeys(copy, "beside", "a/0", "a/1", "a/0", "b/0");
            awaitKeys(copy, "moved", "a/0", "a/1", "a/0", "b/0");

            for (String topic : List.of("moved.source", "moved")) {
                eventually(() -> assertThat(Backups.command(copy, "mirror", "switch", topic, "--quiet-ms", "1"))
                        .endsWith("exit 0"));
            }
            assertThat(Backups.command(copy, "mirror", "stop")).endsWith("exit 0");
            copy.produce(1, id -> row("moved", 0, 2, "c"));
            awaitKeys(copy, "beside", "a/0", "a/1", "a/0", "b/0", "c/2");
            awaitKeys(copy, "moved", "a/0", "a/1", "a/0", "b/0", "c/2");

            backups.awaitPoint();
            its.deleteTopics(List.of("moved", "moved.source")).all().get();
            for (String topic : List.of("moved", "moved.source")) {
                assertThat(Backups.command(copy, "restore", "topic", topic)).contains("Restored");
            }
            copy.produce(1, id -> row("moved", 0, 1, "d"));
            awaitKeys(copy, "moved", "a/0", "a/1", "a/0", "b/0", "c/2", "a/1", "d/1");
            // This view has outlived the deletion of its source.
            awaitKeys(copy, "beside", "a/0", "a/1", "a/0", "b/0", "c/2", "a/1", "d/1");
        }
    }

    /** Waits until the log has exactly these rows and tombstones, so a repeated change fails. */
    private static void awaitKeys(BrokerFixture at, String view, String... keys) {
        eventually(() -> assertThat(at.readAll(view, 1, "fetch.max.wait.ms", "10"))
                .extracting(ConsumerRecord::key)
                .containsExactly(keys));
    }

    private static Map<String, String> definition(String view) {
        return Map.of(
                ViewDefinition.SOURCE, view + ".source", ViewDefinition.BY, "tenant", ViewDefinition.COLUMNS, "id");
    }

    private static void create(String view) throws Exception {
        StockClients.createTopics(
                admin, new NewTopic(view, Optional.empty(), Optional.empty()).configs(definition(view)));
    }

    private static void set(String topic, String key, String value) throws Exception {
        admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.TOPIC, topic),
                        List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
                .all()
                .get();
    }

    private static ProducerRecord<String, String> row(String view, int partition, int id, String tenant) {
        return new ProducerRecord<>(
                view + ".source",
                partition,
                Integer.toString(id),
                JsonObject.of("id", id, "tenant", tenant, "secret", "s").encode());
    }

    private static Map<String, String> rows(BrokerFixture at, String view) {
        Map<String, String> rows = new TreeMap<>();
        at.readAll(view, 1, "fetch.max.wait.ms", "10")
                .forEach(record -> rows.compute(record.key(), (key, old) -> record.value()));
        return rows;
    }

    private static TopicImage image(BrokerFixture at, String view) {
        return NodeParts.image(at).topic(view).orElseThrow();
    }

    private static Path store(String view) {
        return directory.resolve("data/stores/view." + image(node, view).id() + ".0");
    }

    private static ViewStatus status(String view) {
        return await(NodeParts.views(node).status(image(node, view)));
    }

    private static ViewStatus awaitState(String view, State state) {
        return Eventually.await().until(() -> status(view), it -> it.state() == state);
    }
}
