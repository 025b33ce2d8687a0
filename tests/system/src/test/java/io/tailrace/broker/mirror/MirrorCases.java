// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.broker.StockClients.addUser;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.access.Certificates;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.support.FreePorts;
import io.tailrace.support.LiveFiles;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A node mirrors a source, which a subclass starts. Each test has topics of its own, and starts the mirror for these. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MirrorCases {
    static final String PASSWORD = "s3cret-of-the-source";
    private static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    Path dir;
    private Path identity;
    private int securePort;
    int plainLoginPort;
    private AutoCloseable sourceBroker;
    BrokerFixture node;
    MirrorClients source;
    MirrorClients target;

    /**
     * Starts the source with its records in {@code dir/data}.
     *
     * @param listeners a plain one on {@code port}, one with TLS and SCRAM, and one with PLAIN
     */
    abstract AutoCloseable startSource(Path dir, int port, String listeners, String... settings) throws Exception;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        dir = temporary;
        identity = new Certificates(dir).identity("source");
        int port = FreePorts.one();
        securePort = FreePorts.one();
        plainLoginPort = FreePorts.one();
        sourceBroker = startSource(
                dir.resolve("source"),
                port,
                "PLAINTEXT://127.0.0.1:" + port + ",SASL_SSL://127.0.0.1:" + securePort + ",SASL_PLAINTEXT://127.0.0.1:"
                        + plainLoginPort,
                "listener.name.sasl_plaintext.sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_mover=\"" + PASSWORD + "\";",
                "ssl.keystore.type",
                "PKCS12",
                "ssl.keystore.location",
                identity.toString(),
                "ssl.keystore.password",
                Certificates.PASSWORD,
                "sasl.enabled.mechanisms",
                "SCRAM-SHA-256,SCRAM-SHA-512",
                "authorizer.class.name",
                AUTHORIZER,
                "super.users",
                "User:ANONYMOUS;User:mover",
                "log.retention.ms",
                "-1",
                "log.cleaner.backoff.ms",
                "100");
        node = BrokerFixture.startToRestart(
                dir.resolve("target"),
                "cluster.secret",
                "the secret of the new cluster",
                "authorizer.class.name",
                AUTHORIZER,
                "super.users",
                "User:ANONYMOUS",
                "group.initial.rebalance.delay.ms",
                "0");
        source = new MirrorClients("127.0.0.1:" + port);
        target = new MirrorClients(node.address());
    }

    @AfterEach
    void stopMirror() {
        target.mirror("stop", "--delete");
    }

    @AfterAll
    void stop() throws Exception {
        source.close();
        target.close();
        node.close();
        sourceBroker.close();
    }

    /** Also makes the mirror look at the source at once. */
    String mirror(String topics) {
        return target.mirror(source.address, "--topics", topics);
    }

    String switchOver(String topic) {
        target.awaitCopy(topic);
        return target.mirror("switch", topic, "--quiet-ms", "1");
    }

    void assertSameBatches(TopicPartition partition) throws Exception {
        long start = source.start(partition);
        eventually(() -> assertThat(MirrorClients.batches(dir.resolve("target"), partition, start))
                .isNotEmpty()
                .isEqualTo(MirrorClients.batches(dir.resolve("source/data"), partition, start)));
    }

    @Test
    @Tag("smoke")
    void copiesAllCodecsAndTransactionsByteForByte() throws Exception {
        TopicPartition partition = source.topic("bytes", 1);
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            source.write(partition, codec, 50, "compression.type", codec);
        }
        mirror("bytes");
        try (KafkaProducer<String, String> producer = source.producer("transactional.id", "bytes")) {
            producer.initTransactions();
            producer.beginTransaction();
            MirrorClients.write(producer, partition, "aborted", 5);
            producer.abortTransaction();
            producer.beginTransaction();
            MirrorClients.write(producer, partition, "committed", 5);
            producer.commitTransaction();
        }
        eventually(() -> assertThat(target.read(partition)).hasSize(255).isEqualTo(source.read(partition)));
        assertSameBatches(partition);
        eventually(() -> {
            try (InputStream metrics =
                    URI.create(node.web() + "metrics").toURL().openStream()) {
                assertThat(new String(metrics.readAllBytes(), UTF_8))
                        .contains(
                                "tailrace_mirror_partitions 1.0",
                                "tailrace_mirror_partitions_failing 0.0",
                                "tailrace_mirror_lag_records 0.0")
                        .containsPattern("tailrace_mirror_copied_bytes_total [1-9]");
            }
        });
    }

    @Test
    void beginsWhereTheSourceDoesAndFollowsItsDeletions() throws Exception {
        TopicPartition partition = source.topic("deleted", 2);
        TopicPartition emptied = new TopicPartition("deleted", 1);
        source.write(partition, "old", 10);
        source.write(partition, "new", 20, "linger.ms", "60000");
        source.write(emptied, "gone", 7);
        source.admin
                .deleteRecords(
                        Map.of(partition, RecordsToDelete.beforeOffset(13), emptied, RecordsToDelete.beforeOffset(7)))
                .all()
                .get();
        mirror("deleted");
        eventually(() -> assertThat(List.of(target.start(partition), target.start(emptied), target.end(emptied)))
                .containsExactly(13L, 7L, 7L));
        assertThat(target.read(partition)).startsWith("13=new3").hasSize(17);
        source.admin
                .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(30)))
                .all()
                .get();
        eventually(() -> assertThat(target.start(partition)).isEqualTo(30));
        source.write(partition, "last", 1);
        switchOver("deleted");
        target.write(emptied, "here", 1);
        assertThat(target.read(partition)).containsExactly("30=last0");
        assertThat(target.read(emptied)).containsExactly("7=here0");
    }

    @Test
    void keepsTheGapsOfCompaction() throws Exception {
        TopicPartition partition = source.topic(
                "compacted", 1, "cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0");
        source.write(partition, "first", 20);
        source.write(partition, "second", 10);
        eventually(() -> {
            source.write(partition, "roll", 1);
            assertThat(source.read(partition)).doesNotContain("5=first5");
        });
        mirror("compacted");
        target.awaitCopy("compacted");
        assertThat(target.read(partition)).contains("15=first15", "25=second5").doesNotContain("5=first5");
        assertThat(target.end(partition)).isEqualTo(source.end(partition));
    }

    @Test
    void copiesSettingsAndPartitionsAndListsOmittedTopics() throws Exception {
        source.topic("set-a", 1, "max.message.bytes", "7000", "leader.replication.throttled.replicas", "*");
        source.topic("set-taken", 1);
        source.topic("set-unwanted", 1);
        target.topic("set-taken", 1);
        String[] command = {source.address, "--topics", "set-.*", "--except", ".*unwanted"};
        eventually(() -> assertThat(target.mirror(command))
                .contains(
                        "others of their names: set-taken",
                        "leader.replication.throttled.replicas=* is not copied: set-a")
                .doesNotContain("set-unwanted"));
        assertThat(target.setting("set-a", "max.message.bytes")).isEqualTo("7000");
        assertThat(target.setting("set-a", "retention.ms"))
                .as("a default of the source")
                .isEqualTo("-1");
        assertThat(target.setting("set-a", "flush.messages"))
                .as("durability stays")
                .isEqualTo("1");

        source.admin
                .createPartitions(Map.of("set-a", NewPartitions.increaseTo(3)))
                .all()
                .get();
        AlterConfigOp reset =
                new AlterConfigOp(new ConfigEntry("max.message.bytes", null), AlterConfigOp.OpType.DELETE);
        source.admin
                .incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "set-a"), List.of(reset)))
                .all()
                .get();
        eventually(() -> {
            assertThat(target.mirror(command)).containsPattern("set-a +following +3");
            assertThat(target.setting("set-a", "max.message.bytes"))
                    .isEqualTo(source.setting("set-a", "max.message.bytes"));
        });
    }

    @Test
    void copiesRulesAndQuotasAndTheirRemoval() throws Exception {
        source.topic("ruled", 1);
        AclBinding rule = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "ruled", PatternType.PREFIXED),
                new AccessControlEntry("User:ann", "*", AclOperation.READ, AclPermissionType.ALLOW));
        ClientQuotaEntity ann = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "ann"));
        source.admin.createAcls(List.of(rule)).all().get();
        setQuota(ann, 1e6);
        user("ann");
        eventually(() -> {
            assertThat(mirror("ruled")).containsPattern("create these users.*: ann");
            assertThat(target.admin.describeAcls(AclBindingFilter.ANY).values().get())
                    .containsExactly(rule);
            assertThat(target.admin
                            .describeClientQuotas(ClientQuotaFilter.all())
                            .entities()
                            .get())
                    .isEqualTo(Map.of(ann, Map.of("producer_byte_rate", 1e6)));
        });
        source.admin.deleteAcls(List.of(rule.toFilter())).all().get();
        setQuota(ann, null);
        eventually(() -> {
            mirror("ruled");
            assertThat(target.admin.describeAcls(AclBindingFilter.ANY).values().get())
                    .isEmpty();
            assertThat(target.admin
                            .describeClientQuotas(ClientQuotaFilter.all())
                            .entities()
                            .get())
                    .isEmpty();
        });
    }

    private void setQuota(ClientQuotaEntity entity, Double rate) throws Exception {
        source.admin
                .alterClientQuotas(List.of(new ClientQuotaAlteration(
                        entity, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", rate)))))
                .all()
                .get();
    }

    private void user(String name) throws Exception {
        addUser(source.admin, name, ScramMechanism.SCRAM_SHA_256, PASSWORD);
    }

    @Test
    void logsInOverTlsAndRevealsNoSecret() throws Exception {
        TopicPartition partition = source.topic("secure", 1);
        source.write(partition, "v", 3);
        user("mover");
        String ca = MirrorClients.certificateOf(identity, "source").toString();
        String secure = "127.0.0.1:" + securePort;
        assertThat(target.rejected(secure, "--source-ca", ca, "--source-login", "mover:wrong-" + PASSWORD))
                .contains("Cannot use the source")
                .doesNotContain(PASSWORD);
        assertThat(target.rejected(
                        secure,
                        "--source-property",
                        "security.protocol=SASL_SSL",
                        "--source-property",
                        "sasl.jaas.config=a required " + PASSWORD + ";"))
                .contains("login for the source cannot be read")
                .doesNotContain(PASSWORD);
        eventually(() ->
                target.mirror(secure, "--topics", "secure", "--source-ca", ca, "--source-login", "mover:" + PASSWORD));
        target.awaitCopy("secure");
        assertThat(target.read(partition)).hasSize(3);
        List<ConfigResource> all = List.of(
                new ConfigResource(ConfigResource.Type.BROKER, ""),
                new ConfigResource(
                        ConfigResource.Type.BROKER,
                        target.admin.describeCluster().controller().get().idString()),
                new ConfigResource(ConfigResource.Type.TOPIC, "secure"));
        assertThat(target.admin.describeConfigs(all).all().get().toString()).doesNotContain(PASSWORD, "mirror.state");
        assertThat(String.join("", target.typed("status", "--json").lines()))
                .contains("\"source\":\"" + secure, "\"state\":\"following\"")
                .doesNotContain(PASSWORD);
    }

    @Test
    void logsInWithPlainAndStoresTheLoginEncrypted() throws Exception {
        source.write(source.topic("plain", 1), "v", 3);
        String address = "127.0.0.1:" + plainLoginPort;
        assertThat(target.rejected(address, "--source-login", "mover:wrong")).contains("Cannot use the source");
        assertThat(target.mirror(address, "--topics", "plain", "--source-login", "mover:" + PASSWORD))
                .doesNotContain("unencrypted");
        target.awaitCopy("plain");
        StringBuilder stored = new StringBuilder();
        for (Path file : LiveFiles.below(dir.resolve("target"))) {
            if (file.toString().contains("metadata")) {
                stored.append(Files.readString(file, ISO_8859_1));
            }
        }
        assertThat(List.of(address, PASSWORD))
                .filteredOn(text -> stored.indexOf(text) >= 0)
                .containsExactly(address);
    }

    @Test
    void rejectsTheSwitchOfACopyThatMissedTombstones() throws Exception {
        TopicPartition partition = source.topic(
                "buried",
                1,
                "cleanup.policy",
                "compact",
                "segment.ms",
                "1",
                "min.cleanable.dirty.ratio",
                "0",
                "delete.retention.ms",
                "1");
        source.write(partition, "v", 2);
        mirror("buried");
        target.awaitCopy("buried");
        target.mirror("stop");
        try (KafkaProducer<String, String> producer = source.producer()) {
            producer.send(new ProducerRecord<>("buried", "key1", null)).get();
            eventually(() -> {
                MirrorClients.write(producer, partition, "roll", 1);
                assertThat(source.read(partition)).doesNotContain("1=v1", "2=null");
            });
        }
        mirror("buried");
        target.awaitProblem("may lack tombstones");
        assertThat(target.rejected("switch", "--quiet-ms", "1")).contains("buried: The copy lagged");

        // A longer setting does not bring the tombstone back, so the mark outlives it and a restart.
        source.set("buried", "delete.retention.ms", "86400000");
        eventually(() -> {
            mirror("buried");
            assertThat(target.setting("buried", "delete.retention.ms")).isEqualTo("86400000");
        });
        node.restart();
        target.awaitProblem("may lack tombstones");
        assertThat(target.rejected("truncate", "buried")).contains("No partition of buried waits for truncation");
        assertThat(target.rejected("switch", "--quiet-ms", "1")).contains("buried: The copy lagged");
        assertThat(target.end(partition)).isEqualTo(2);
        Uuid haltedId = target.topicId("buried");
        target.admin.deleteTopics(List.of("buried")).all().get();
        mirror("buried");
        switchOver("buried");
        assertThat(target.topicId("buried")).isNotEqualTo(haltedId);
        assertThat(target.read(partition)).isNotEmpty().doesNotContain("1=v1");
    }

    @Test
    void rejectsMistakesAndNamesTheCause() throws Exception {
        assertThat(target.rejected(target.address)).contains("this cluster's id");
        assertThat(target.rejected(source.address, "--topics", "*")).contains("not a regular expression");
        assertThat(target.rejected(source.address, "--skip", "users")).contains("groups, rules, quotas");
        assertThat(target.rejected("127.0.0.1:" + FreePorts.one())).contains("Cannot use the source");
        assertThat(target.rejected("swich")).contains("did you mean switch");
        assertThat(target.rejected("switch", "unknown")).contains("not mirrored: unknown");
        assertThat(target.mirror()).startsWith("No mirror runs");
    }

    @Test
    void aConsumerAheadOfTheCopyWaitsForItsRecord() throws Exception {
        TopicPartition partition = source.topic("ahead", 1);
        source.write(partition, "v", 5);
        mirror("ahead");
        target.awaitCopy("ahead");
        int epoch = new RecordBatchView()
                .at(MirrorClients.batches(dir.resolve("target"), partition, 0).getLast(), 0)
                .partitionLeaderEpoch();
        try (KafkaConsumer<String, String> consumer = target.consumer("auto.offset.reset", "none")) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, new OffsetAndMetadata(8, Optional.of(epoch), ""));
            // A second fetch shows that the consumer has accepted the first response.
            while (completedFetches(consumer) < 2) {
                assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
            }
            source.write(partition, "w", 5);
            assertThat(consumer.poll(TIMEOUT).iterator().next().value()).isEqualTo("w3");
        }
    }

    private static double completedFetches(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("fetch-total"))
                .mapToDouble(metric -> (double) metric.metricValue())
                .sum();
    }

    @Test
    void continuesAfterARestartAndAfterAStop() throws Exception {
        TopicPartition partition = source.topic("resumed", 1);
        source.write(partition, "a", 10);
        mirror("resumed");
        target.awaitCopy("resumed");
        node.restart();
        source.write(partition, "b", 10);
        target.awaitCopy("resumed");
        assertThat(target.mirror("stop")).contains("read-only: 1 topic");
        source.write(partition, "c", 10);
        assertThat(target.status()).containsPattern("resumed +stopped");
        assertThat(target.rejected("status")).contains("the mirror has a problem");
        assertThat(target.rejected("switch")).contains("The mirror is stopped");
        mirror("resumed");
        assertSameBatches(partition);
        target.mirror("stop", "--delete");
        assertThat(target.admin.listTopics().names().get()).doesNotContain("resumed");
        assertThat(source.read(partition)).hasSize(30);
    }

    @Test
    void keepsTheCopyOfATopicThatTheSourceReplaces() throws Exception {
        TopicPartition partition = source.topic("replaced", 1);
        source.write(partition, "old", 10);
        source.commit("replaced", partition, 4);
        mirror("replaced");
        target.awaitCopy("replaced");
        eventually(() -> assertThat(target.committed("replaced")).containsKey(partition));
        source.admin.deleteTopics(List.of("replaced")).all().get();
        eventually(() -> source.topic("replaced", 1));
        source.write(partition, "new", 2);
        target.awaitProblem("another topic replaced now");
        assertThat(target.rejected("switch")).contains("another topic replaced now");
        mirror("replaced");
        assertThat(target.read(partition)).hasSize(10);
        assertThat(target.committed("replaced")).containsKey(partition);
        target.admin.deleteTopics(List.of("replaced")).all().get();
        mirror("replaced");
        target.awaitCopy("replaced");
        assertThat(target.read(partition)).containsExactly("0=new0", "1=new1");
    }
}
