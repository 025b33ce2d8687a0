// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static io.tailrace.broker.StockClients.addUser;
import static io.tailrace.broker.StockClients.committed;
import static io.tailrace.broker.backups.Backups.command;
import static io.tailrace.broker.backups.Backups.copy;
import static io.tailrace.broker.backups.Backups.files;
import static io.tailrace.broker.backups.Backups.flipABit;
import static io.tailrace.broker.backups.Backups.record;
import static io.tailrace.broker.backups.Backups.records;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.support.Eventually;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** One node is backed up while it is used in many ways, and restored by the command. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("smoke")
@Tag("slow")
final class BackupIT {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition TRIMMED = new TopicPartition("orders", 1);
    private static final TopicPartition EMPTIED = new TopicPartition("orders", 2);
    private static final TopicPartition PRICES = new TopicPartition("prices", 0);
    private static final TopicPartition PAYMENTS = new TopicPartition("payments", 0);
    private static final AclBinding RULE = new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
            new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW));
    private static final ClientQuotaEntity ALICE = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "alice"));
    private static final String[] RULES = {
        "authorizer.class.name",
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users",
        "User:ANONYMOUS"
    };

    private final Map<TopicPartition, List<String>> before = new HashMap<>();
    private Path dir;
    private Backups backups;
    private Instant early;
    private long oldProducerId;
    private BrokerFixture restored;
    private Admin admin;

    @BeforeAll
    void useBackUpAndRestore(@TempDir Path temporary) throws Exception {
        dir = temporary;
        backups = new Backups(dir.resolve("backup"));
        Instant last;
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("old"), backups.settings(RULES));
                Admin old = node.admin()) {
            node.topic("orders", 4, "retention.ms", "123456789");
            node.topic("prices", 1, "cleanup.policy", "compact");
            node.topic("payments", 1);
            node.topic("mistake", 1);
            node.topic("_schemas", 1, "cleanup.policy", "compact");
            write(node, old);
            administer(old);
            byte[] file = "owner: shop\ntopics: { orders: {} }".getBytes(UTF_8);
            assertThat(TypedLine.run(node.address(), file, "apply", "-").code()).isZero();
            assertThat(register(node, "int")).isEqualTo(1);
            try (KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", "pay")) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(record(PAYMENTS, "p", "committed"));
                producer.commitTransaction();
                producer.beginTransaction();
                producer.send(record(PAYMENTS, "p", "open")).get();
                last = backups.awaitPoint();
                Stream.of(ORDERS, TRIMMED, PRICES).forEach(it -> before.put(it, records(node, it)));
                oldProducerId = producerIds(old, PAYMENTS).getFirst();
            }
        }
        // A node that stops during an upload leaves such a file. Add one, so that every run has the case.
        Path data = backups.objects("data").getFirst().getParent();
        Files.createFile(data.resolve(new ObjectId(last.toEpochMilli(), 0).leaf() + ".tmp"));
        assertThat(backups.restore(dir.resolve("new"), "--at", last.toString(), "--skip-schema-ids", "100000"))
                .contains("Restored node 1", "and 1 markers");
        restored = BrokerFixture.start(dir.resolve("new"), RULES);
        admin = restored.admin();
    }

    private void write(BrokerFixture node, Admin old) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = node.producer("compression.type", "gzip", "linger.ms", "60000")) {
            producer.send(record(ORDERS, "first", "a visible secret"));
            producer.flush();
            early = backups.awaitPoint();
            for (int i = 0; i < 100; i++) {
                for (TopicPartition partition : List.of(ORDERS, TRIMMED, EMPTIED, PRICES)) {
                    producer.send(record(partition, "k" + i % 7, "v" + i));
                }
            }
        }
        old.deleteRecords(Map.of(TRIMMED, RecordsToDelete.beforeOffset(42), EMPTIED, RecordsToDelete.beforeOffset(100)))
                .all()
                .get();
        old.deleteTopics(List.of("mistake")).all().get();
    }

    private static void administer(Admin old) throws Exception {
        old.alterConsumerGroupOffsets("billing", Map.of(ORDERS, new OffsetAndMetadata(17, "note")))
                .all()
                .get();
        old.createAcls(List.of(RULE)).all().get();
        addUser(old, "alice", ScramMechanism.SCRAM_SHA_256, "password");
        old.alterClientQuotas(List.of(new ClientQuotaAlteration(
                        ALICE, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)))))
                .all()
                .get();
    }

    @AfterAll
    void stop() {
        admin.close();
        restored.close();
    }

    @Test
    void restoresRecordsWithTheirOffsets() throws Exception {
        before.forEach(
                (partition, records) -> assertThat(records(restored, partition)).isEqualTo(records));
        assertThat(before.get(TRIMMED)).first().isEqualTo("42:k0=v42");
        assertThat(offset(TRIMMED, OffsetSpec.earliest()).offset()).isEqualTo(42);
        assertThat(offset(EMPTIED, OffsetSpec.earliest()).offset()).isEqualTo(100);
        assertThat(offset(EMPTIED, OffsetSpec.latest()).offset()).isEqualTo(100);
    }

    @Test
    void restoresSettingsUsersRulesQuotasAndGroups() throws Exception {
        ConfigResource orders = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
        assertThat(admin.listTopics().names().get())
                .containsExactlyInAnyOrder("orders", "prices", "payments", "_schemas");
        assertThat(admin.describeConfigs(List.of(orders))
                        .all()
                        .get()
                        .get(orders)
                        .get("retention.ms")
                        .value())
                .isEqualTo("123456789");
        assertThat(admin.describeUserScramCredentials().users().get()).containsExactly("alice");
        assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactly(RULE);
        assertThat(admin.describeClientQuotas(ClientQuotaFilter.all())
                        .entities()
                        .get())
                .containsEntry(ALICE, Map.of("producer_byte_rate", 1e6));
        assertThat(committed(admin, "billing")).containsEntry(ORDERS, new OffsetAndMetadata(17, "note"));
    }

    @Test
    void restoresOwners() {
        assertThat(TypedLine.run(restored.address(), new byte[0], "export", "--owner", "shop")
                        .lines())
                .contains("  orders:")
                .doesNotContain("  prices:");
    }

    @Test
    void skipsTheSchemaIdsThatTheOldClusterMayHaveAssignedLater() {
        assertThat(register(restored, "int")).isEqualTo(1);
        assertThat(register(restored, "long")).isEqualTo(100_002);
    }

    @Test
    void aSecondRestoreOfAPointSkipsMoreSchemaIdsThanTheFirst() {
        int first = registerAfterRestore("first");
        Instant restoredAt = Instant.now();
        Eventually.await().until(() -> Instant.now().isAfter(restoredAt.plusSeconds(1)));

        assertThat(first).isGreaterThanOrEqualTo(100_002).isLessThan(registerAfterRestore("second"));
    }

    private int registerAfterRestore(String name) {
        assertThat(backups.restore(dir.resolve(name))).contains("Restored node 1");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve(name))) {
            return register(node, "long");
        }
    }

    private static int register(BrokerFixture node, String type) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.web() + "subjects/" + type + "/versions"))
                .header("content-type", "application/vnd.schemaregistry.v1+json")
                .POST(BodyPublishers.ofString(
                        JsonObject.of("schema", '"' + type + '"').encode()))
                .build();
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return new JsonObject(http.sendAsync(request, BodyHandlers.ofString())
                            .join()
                            .body())
                    .getInteger("id");
        }
    }

    @Test
    void abortsOpenTransactionsAndReusesNoProducerIdOrEpoch() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = restored.producer("transactional.id", "pay")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(record(PAYMENTS, "p", "later"));
            producer.commitTransaction();
        }
        Eventually.await().untilAsserted(() -> assertThat(records(restored, PAYMENTS))
                .containsExactly("0:p=committed", "4:p=later"));
        assertThat(producerIds(admin, PAYMENTS).getLast()).isGreaterThan(oldProducerId + 1_000_000_000);
        assertThat(offset(PAYMENTS, OffsetSpec.latest()).leaderEpoch().orElseThrow())
                .isGreaterThan(100_000);
    }

    @Test
    void restoresAnEarlierMomentAndBacksUpToAFolderOfItsOwn() throws Exception {
        Backups shared = new Backups(dir.resolve("shared"));
        copy(backups.place(), shared.place());
        List<Instant> oldPoints = shared.points();
        assertThat(shared.restore(dir.resolve("early"), "--at", early.toString()))
                .contains("Point " + early);
        try (BrokerFixture node =
                BrokerFixture.start(dir.resolve("early"), shared.settings("backup.retention.ms", "1000"))) {
            shared.awaitPoint();
            node.restart();
            shared.awaitPoint();
            assertThat(records(node, ORDERS)).containsExactly("0:first=a visible secret");
            assertThat(records(node, new TopicPartition("mistake", 0))).isEmpty();
        }
        assertThat(shared.points()).containsAll(oldPoints);
        assertThat(shared.restore(dir.resolve("unused"))).contains("Choose one with --backup");
    }

    @Test
    void restoresADeletedTopicIntoTheRunningCluster() throws Exception {
        Backups own = new Backups(dir.resolve("own"));
        assertThat(backups.restore(dir.resolve("running"))).contains("Restored");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("running"), own.settings());
                Admin its = node.admin()) {
            own.awaitPoint();
            assertThat(command(node, "restore", "topic", "orders")).contains("exists", "--as", "exit 1");
            assertThat(command(node, "restore", "topic", "other")).contains("has no point with the topic", "exit 1");
            its.deleteTopics(List.of("orders", "payments")).all().get();
            node.topic("payments", 1);
            own.awaitPoint();

            assertThat(command(node, "restore", "topic", "orders", "--dry-run"))
                    .contains("Would restore", "4 partitions");
            assertThat(command(node, "restore", "topic", "orders"))
                    .contains("positions of 1 groups", "Restored orders");
            assertThat(command(node, "restore", "topic", "payments", "--as", "paid"))
                    .contains("Restored paid");

            assertThat(records(node, TRIMMED)).isEqualTo(before.get(TRIMMED));
            assertThat(records(node, new TopicPartition("paid", 0))).containsExactly("0:p=committed");
            assertThat(committed(its, "billing")).containsEntry(ORDERS, new OffsetAndMetadata(17, "note"));
            try (KafkaProducer<byte[], byte[]> producer = node.producer()) {
                assertThat(producer.send(record(EMPTIED, "k", "v")).get().offset())
                        .isEqualTo(100);
            }
        }
    }

    @Test
    void showsWhyThereIsNoPointAndGoesOnWhenTheStoreReturns() throws Exception {
        Path obstacle = Files.createFile(dir.resolve("late"));
        Backups late = new Backups(obstacle);
        assertThat(command(restored, "backup", "status")).contains("has no backup", "exit 1");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("waiting"), late.settings())) {
            Eventually.await().untilAsserted(() -> assertThat(command(node, "backup", "status"))
                    .contains("no point yet", "Problem: " + obstacle, "exit 1"));
            Files.delete(obstacle);
            late.awaitPoint();
            Eventually.await().untilAsserted(() -> assertThat(command(node, "backup", "--json"))
                    .contains("\"problem\":null", "exit 0"));
            assertThat(new JsonObject(get(node, "v1/admin/backup")).getLong("pointMs"))
                    .isPositive();
            assertThat(get(node, "metrics")).containsPattern("\ntailrace_backup_age_seconds \\d");
        }
    }

    @Test
    void deniesStateAndRestoresWithoutRightsOnTheCluster() {
        String[] settings = new Backups(dir.resolve("guarded")).settings(RULES[0], RULES[1]);
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("strict"), settings)) {
            assertThat(command(node, "backup", "status")).contains("authorization failed", "exit 1");
            assertThat(command(node, "restore", "topic", "orders")).contains("authorization failed", "exit 1");
        }
    }

    private static String get(BrokerFixture node, String path) throws IOException {
        try (InputStream page = URI.create(node.web() + path).toURL().openStream()) {
            return new String(page.readAllBytes(), UTF_8);
        }
    }

    @Test
    void listsAndChecksWithoutWriting() {
        assertThat(backups.restore(dir.resolve("unused"), "--list"))
                .contains("4 topics", "1 users, 1 rules, 1 quotas", "deleted topic mistake");
        assertThat(backups.restore(dir.resolve("unused"), "--dry-run")).contains("All records can be read");
        assertThat(dir.resolve("unused")).doesNotExist();
    }

    @Test
    void storesNothingInClearText() throws IOException {
        for (Path file : files(backups.place())) {
            assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .doesNotContain("billing", "committed", "orders");
        }
    }

    @Test
    void explainsWhyARestoreIsRefused() {
        Path unused = dir.resolve("unused");
        assertThat(backups.restore(dir.resolve("old"))).contains("is not empty");
        assertThat(backups.restore(unused, "-o", "backup.secret=not the secret at all"))
                .contains("another backup.secret");
        assertThat(backups.restore(unused, "--at", "2020-01-01")).contains("the oldest point");
        assertThat(backups.restore(unused, "--at", "soon")).contains("--at: ");
        assertThat(backups.restore(unused, "--from", dir.resolve("nothing").toString()))
                .contains("there is no backup");
        assertThat(backups.restore(unused, "--from", "s3://bucket")).contains("needs backup.s3.endpoint");
    }

    @Test
    void aNodeDoesNotStartAfterARestoreOfDamagedObjects() throws IOException {
        Backups damaged = new Backups(dir.resolve("damaged"));
        copy(backups.place(), damaged.place());
        for (Path object : damaged.objects("data")) {
            flipABit(object);
        }
        assertThat(damaged.restore(dir.resolve("half"), "--dry-run")).contains("is damaged");
        assertThat(damaged.restore(dir.resolve("half"))).contains("is damaged");
        assertThatThrownBy(() -> BrokerFixture.start(dir.resolve("half"))).hasMessageContaining("has not finished");
    }

    private ListOffsetsResult.ListOffsetsResultInfo offset(TopicPartition partition, OffsetSpec which)
            throws Exception {
        return admin.listOffsets(Map.of(partition, which))
                .partitionResult(partition)
                .get();
    }

    private static List<Long> producerIds(Admin admin, TopicPartition partition) throws Exception {
        return admin.describeProducers(List.of(partition)).partitionResult(partition).get().activeProducers().stream()
                .map(it -> it.producerId())
                .sorted()
                .toList();
    }
}
