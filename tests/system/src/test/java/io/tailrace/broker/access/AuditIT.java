// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.broker.StockClients.addUser;
import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An administrator's changes and other users' denied requests, as the audit topic shows them. A client of the plain listener may
 * do everything here.
 */
class AuditIT {

    private static final String AUDIT = "__audit";
    private static final String PASSWORD = "looking-glass";

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static Admin admin;
    private static String nodeId;

    @BeforeAll
    static void start() throws Exception {
        broker = BrokerFixture.start(
                dir.resolve("data"),
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS",
                "audit.enable",
                "true");
        admin = broker.admin();
        nodeId = admin.describeCluster().controller().get().idString();
        addUser(admin, "alice", ScramMechanism.SCRAM_SHA_256, PASSWORD);
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    private static Map<String, Object> alice(String password) {
        Map<String, Object> config = new HashMap<>();
        config.put("enable.idempotence", "false");
        config.put("bootstrap.servers", broker.address("SASL_PLAINTEXT"));
        config.put("security.protocol", "SASL_PLAINTEXT");
        config.put("sasl.mechanism", "SCRAM-SHA-256");
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" password=\""
                        + password + "\";");
        return config;
    }

    private static void allowAliceToRead(String topic) throws Exception {
        admin.createAcls(List.of(new AclBinding(
                        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                        new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW))))
                .all()
                .get();
    }

    private static KafkaConsumer<String, String> reader(Map<String, Object> config) {
        KafkaConsumer<String, String> reader =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        reader.assign(List.of(new TopicPartition(AUDIT, 0)));
        reader.seekToBeginning(reader.assignment());
        return reader;
    }

    @Test
    void recordsEachChangeAndEachRefusalWithoutAPassword() throws Exception {
        createTopics(admin, new NewTopic("orders", 1, (short) 1).configs(Map.of("retention.ms", "1000000")));
        admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(3)))
                .all()
                .get();
        admin.alterConsumerGroupOffsets("shipping", Map.of(new TopicPartition("orders", 2), new OffsetAndMetadata(0)))
                .all()
                .get();
        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, nodeId);
        admin.incrementalAlterConfigs(Map.of(
                        node,
                        List.of(new AlterConfigOp(
                                new ConfigEntry(
                                        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                                        "org.apache.kafka.common.security.plain.PlainLoginModule required user_x=\""
                                                + PASSWORD + "\";"),
                                AlterConfigOp.OpType.SET))))
                .all()
                .get();
        assertThatThrownBy(() -> admin.deleteTopics(List.of("nowhere")).all().get());
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(alice(PASSWORD), new StringSerializer(), new StringSerializer())) {
            assertThatThrownBy(() ->
                            producer.send(new ProducerRecord<>("orders", "x")).get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        try (Admin stranger = Admin.create(alice("guessed"))) {
            assertThatThrownBy(() -> stranger.listTopics().names().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }

        List<String> told = new ArrayList<>();
        try (KafkaConsumer<String, String> reader = reader(Map.of("bootstrap.servers", broker.address("PLAINTEXT")))) {
            await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                reader.poll(Duration.ofMillis(200)).forEach(record -> told.add(record.value()));
                assertThat(told.stream().map(AuditIT::summary))
                        .contains(
                                "User:ANONYMOUS AlterUserScramCredentials USER alice password set NONE",
                                "User:ANONYMOUS CreateTopics TOPIC orders partitions=1 replicas=1 retention.ms=1000000"
                                        + " NONE",
                                "User:ANONYMOUS CreatePartitions TOPIC orders partitions=3 NONE",
                                "User:ANONYMOUS IncrementalAlterConfigs BROKER " + nodeId
                                        + " SET listener.name.sasl_plaintext.plain.sasl.jaas.config NONE",
                                "User:ANONYMOUS OffsetCommit GROUP shipping orders-2=0 NONE",
                                "User:ANONYMOUS DeleteTopics TOPIC nowhere UNKNOWN_TOPIC_OR_PARTITION")
                        .anyMatch(line -> line.matches("User:alice \\w+ TOPIC orders AUTHORIZATION_FAILED"));
                assertThat(told).anyMatch(line -> line.contains("LOGIN") && line.contains("AUTHENTICATION_FAILED"));
            });
        }
        assertThat(told).noneMatch(line -> line.contains(PASSWORD)).allMatch(line -> line.contains("127.0.0.1"));
        assertThat(told.stream().filter(line -> line.contains("nowhere"))).hasSize(1);
    }

    private static String summary(String event) {
        JsonObject json = new JsonObject(event);
        return String.join(
                " ",
                List.of("principal", "operation", "resourceType", "resource", "details", "outcome").stream()
                        .flatMap(key -> Optional.ofNullable(json.getString(key)).stream())
                        .toList());
    }

    @Test
    void isReadWithARightOfItsOwnOnly() throws Exception {
        allowAliceToRead("*");
        try (KafkaConsumer<String, String> reader = reader(alice(PASSWORD))) {
            assertThatThrownBy(() -> reader.poll(Duration.ofSeconds(60)))
                    .isInstanceOf(TopicAuthorizationException.class);
            allowAliceToRead(AUDIT);
            await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> !reader.poll(Duration.ofMillis(200))
                    .isEmpty());
        }
    }
}
