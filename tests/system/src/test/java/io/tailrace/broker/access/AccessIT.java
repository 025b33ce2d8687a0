// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static io.tailrace.broker.StockClients.addUser;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import io.tailrace.cli.CommandLine;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.ClientSecurity;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Eventually;
import io.tailrace.support.TlsEngines;
import io.vertx.core.Vertx;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS, SASL and access rules, with stock clients. A client of the plain listener is ANONYMOUS, and may do everything here. */
@Tag("smoke")
@Tag("slow")
class AccessIT {

    @TempDir
    static Path dir;

    private static BrokerFixture broker;
    private static Admin admin;
    private static Path trustsServer;
    private static Path bob;

    @BeforeAll
    static void start() throws Exception {
        Certificates certificates = new Certificates(dir);
        Path server = certificates.identity("server");
        bob = certificates.identity("bob");
        trustsServer = certificates.trusting("clients-trust", server);
        broker = startBroker(server, certificates.trusting("server-trusts", bob));
        admin = broker.admin();
        user("alice", "wonderland");
    }

    private static BrokerFixture startBroker(Path identity, Path trusted) {
        return BrokerFixture.start(
                dir.resolve("data"),
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0,NATIVE://127.0.0.1:0",
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL,NATIVE:SSL",
                "listener.name.native.ssl.engine",
                TlsEngines.all().getFirst(),
                "listener.name.native.ssl.client.auth",
                "required",
                "listener.name.native.ssl.truststore.location",
                trusted.toString(),
                "listener.name.native.ssl.truststore.password",
                Certificates.PASSWORD,
                "ssl.keystore.type",
                "PKCS12",
                "ssl.keystore.location",
                identity.toString(),
                "ssl.keystore.password",
                Certificates.PASSWORD,
                "listener.name.ssl.ssl.client.auth",
                "required",
                "listener.name.ssl.ssl.truststore.type",
                "PKCS12",
                "listener.name.ssl.ssl.truststore.location",
                trusted.toString(),
                "listener.name.ssl.ssl.truststore.password",
                Certificates.PASSWORD,
                "ssl.principal.mapping.rules",
                "RULE:^CN=(.*?)$/$1/",
                "listener.name.sasl_plaintext.sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_carol=\"cabbage\";",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:root;User:ANONYMOUS");
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    /** The mechanism is found out: alice has a password for one that is not the first. */
    @Test
    void commandsLogInAndNameMissingOptions() throws Exception {
        allow("alice", ResourceType.TOPIC, PatternType.PREFIXED, "typed-", AclOperation.ALL);
        String[] trust = {
            "-X", "ssl.truststore.type=PKCS12",
            "-X", "ssl.truststore.location=" + trustsServer,
            "-X", "ssl.truststore.password=" + Certificates.PASSWORD
        };
        assertThat(command("SASL_SSL", "topics create typed-one --tls --login alice:wonderland", trust))
                .startsWith("0 created typed-one");
        assertThat(command("SASL_SSL", "topics create other --tls --login alice:wonderland", trust))
                .startsWith("1 tailrace: topic other: ");
        assertThat(command("SASL_SSL", "topics --tls --login alice:rabbit", trust))
                .startsWith("1 tailrace: the broker rejected the login of alice");
        assertThat(command("SASL_SSL", "topics --tls", trust)).contains("add --login NAME");
        assertThat(command("SASL_SSL", "topics")).contains("add --tls");
        assertThat(command("SASL_SSL", "topics --tls")).contains("is not trusted by this machine");
        assertThat(command("PLAINTEXT", "topics --tls")).contains("leave out --tls");
    }

    @Test
    void namingATargetNeedsWriteOnItAndListingSchedulesNeedsRead() throws Exception {
        Function<String, String> carol =
                typed -> command("SASL_PLAINTEXT", typed + " --login carol:cabbage -X sasl.mechanism=PLAIN");
        for (AclOperation operation : List.of(AclOperation.CREATE, AclOperation.WRITE, AclOperation.ALTER_CONFIGS)) {
            allow("carol", ResourceType.TOPIC, PatternType.PREFIXED, "timed-", operation);
        }
        assertThat(carol.apply("topics create timed-a --config schedule.target=salaries"))
                .startsWith("1 ")
                .contains("WRITE");
        assertThat(carol.apply("topics create timed-a --config schedule.target=timed-b"))
                .startsWith("0 ");
        assertThat(carol.apply("topics alter timed-a --config schedule.target=salaries"))
                .startsWith("1 ")
                .contains("WRITE");
        assertThat(carol.apply("schedules timed-a")).startsWith("1 ").containsIgnoringCase("authoriz");
        allow("carol", ResourceType.TOPIC, PatternType.PREFIXED, "timed-", AclOperation.READ);
        Eventually.eventually(() -> assertThat(carol.apply("schedules timed-a")).contains("0 records wait"));
    }

    /** Returns the exit code and output of a command. */
    private static String command(String listener, String typed, String... more) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, false, UTF_8);
        int code = new CommandLine(Map.of(), () -> "", InputStream.nullInputStream(), out, out)
                .run(Stream.of(new String[] {"-s", broker.address(listener)}, typed.split(" "), more)
                        .flatMap(Stream::of)
                        .toArray(String[]::new))
                .orElseThrow();
        return code + " " + printed.toString(UTF_8);
    }

    private static void user(String name, String password) throws Exception {
        addUser(admin, name, ScramMechanism.SCRAM_SHA_256, password);
    }

    private static void allow(String user, ResourceType type, PatternType pattern, String name, AclOperation operation)
            throws Exception {
        admin.createAcls(List.of(new AclBinding(
                        new ResourcePattern(type, name, pattern),
                        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW))))
                .all()
                .get();
    }

    private static Map<String, Object> sasl(String listener, String mechanism, String user, String password) {
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", broker.address(listener));
        config.put("security.protocol", listener);
        config.put("sasl.mechanism", mechanism);
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(module, user, password));
        return trusting(config);
    }

    private static Map<String, Object> trusting(Map<String, Object> config) {
        config.put("ssl.truststore.type", "PKCS12");
        config.put("ssl.truststore.location", trustsServer.toString());
        config.put("ssl.truststore.password", Certificates.PASSWORD);
        config.put("max.block.ms", "20000");
        return config;
    }

    private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static void send(Map<String, Object> config, String topic, int count) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = producer(config)) {
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord<>(topic, value(i)));
            }
            producer.flush();
            producer.send(new ProducerRecord<>(topic, value(count))).get(60, TimeUnit.SECONDS);
        }
    }

    private static byte[] value(int number) {
        return (number + " " + "x".repeat(1_000)).getBytes(UTF_8);
    }

    private static List<byte[]> read(Map<String, Object> config, String group, String topic, int count) {
        config.put("group.id", group);
        config.put("auto.offset.reset", "earliest");
        List<byte[]> values = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
                return values.size() >= count;
            });
        }
        return values;
    }

    @Test
    void aUserMayPerformOnlyOperationsThatRulesAllow() throws Exception {
        broker.topic("orders-eu", 1);
        broker.topic("salaries", 1);
        Map<String, Object> alice = sasl("SASL_SSL", "SCRAM-SHA-256", "alice", "wonderland");
        assertThatThrownBy(() -> send(alice, "orders-eu", 0)).hasCauseInstanceOf(TopicAuthorizationException.class);

        allow("alice", ResourceType.TOPIC, PatternType.PREFIXED, "orders-", AclOperation.WRITE);
        send(alice, "orders-eu", 3_000);
        assertThatThrownBy(() -> send(alice, "salaries", 0)).hasCauseInstanceOf(TopicAuthorizationException.class);

        allow("alice", ResourceType.TOPIC, PatternType.LITERAL, "orders-eu", AclOperation.READ);
        assertThatThrownBy(() -> read(alice, "shipping", "orders-eu", 1))
                .isInstanceOf(GroupAuthorizationException.class);
        allow("alice", ResourceType.GROUP, PatternType.LITERAL, "shipping", AclOperation.READ);
        List<byte[]> values = read(alice, "shipping", "orders-eu", 3_001);
        for (int i = 0; i <= 3_000; i++) {
            assertThat(values.get(i)).isEqualTo(value(i));
        }
    }

    /** An idempotent producer, as all are by default: whether it may be one is asked before there is a topic of its own. */
    @Test
    void aUserThatMayCreateAndWriteMakesAFirstTopicByWriting() throws Exception {
        user("dora", "explorer");
        allow("dora", ResourceType.TOPIC, PatternType.PREFIXED, "maps-", AclOperation.WRITE);
        allow("dora", ResourceType.TOPIC, PatternType.PREFIXED, "maps-", AclOperation.CREATE);
        send(sasl("SASL_SSL", "SCRAM-SHA-256", "dora", "explorer"), "maps-new", 0);
    }

    /** librdkafka asks before it looks for topics, and gives up for good if it is refused. */
    @Test
    void aUserThatMayWriteGetsAProducerIdBeforeThereIsATopic() throws Exception {
        allow("carol", ResourceType.TOPIC, PatternType.PREFIXED, "firsts-", AclOperation.WRITE);
        try (RawClient carol = handshaken(1)) {
            byte[] password = "\0carol\0cabbage".getBytes(UTF_8);
            carol.send(ApiKeys.SASL_AUTHENTICATE, 0, 3, new SaslAuthenticateRequestData().setAuthBytes(password));
            carol.receive(ApiKeys.SASL_AUTHENTICATE, 0, 3, new SaslAuthenticateResponseData());
            carol.send(ApiKeys.INIT_PRODUCER_ID, 1, 2, new InitProducerIdRequestData().setTransactionalId(null));
            InitProducerIdResponseData answer =
                    carol.receive(ApiKeys.INIT_PRODUCER_ID, 1, 2, new InitProducerIdResponseData());
            assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.NONE);
        }
    }

    /** At once, not when max.block.ms is over. */
    @Test
    void aUserThatMayNotCreateATopicGetsAnError() throws Exception {
        user("swiper", "fox");
        allow("swiper", ResourceType.TOPIC, PatternType.PREFIXED, "maps-", AclOperation.WRITE);
        Map<String, Object> swiper = sasl("SASL_SSL", "SCRAM-SHA-256", "swiper", "fox");
        assertThatThrownBy(() -> send(swiper, "maps-old", 0)).hasCauseInstanceOf(TopicAuthorizationException.class);
    }

    @Test
    void aDeletedRuleAffectsOpenConnections() throws Exception {
        broker.topic("revoked", 1);
        user("dave", "d");
        allow("dave", ResourceType.TOPIC, PatternType.LITERAL, "revoked", AclOperation.ALL);
        try (KafkaProducer<byte[], byte[]> producer = producer(sasl("SASL_SSL", "SCRAM-SHA-256", "dave", "d"))) {
            producer.send(new ProducerRecord<>("revoked", value(1))).get();
            AclBindingFilter daves = new AclBindingFilter(
                    new ResourcePattern(ResourceType.TOPIC, "revoked", PatternType.LITERAL).toFilter(),
                    org.apache.kafka.common.acl.AccessControlEntryFilter.ANY);
            Collection<AclBinding> deleted =
                    admin.deleteAcls(List.of(daves)).all().get();
            assertThat(deleted).hasSize(1);
            assertThat(admin.describeAcls(daves).values().get()).isEmpty();
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("revoked", value(2)))
                            .get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    @Test
    void wrongPasswordsAndUnknownUsersAreRefusedInTheSameWords() {
        String wrong = refusal(sasl("SASL_SSL", "SCRAM-SHA-256", "alice", "queen"));
        String unknown = refusal(sasl("SASL_SSL", "SCRAM-SHA-256", "nobody", "queen"));
        assertThat(wrong).contains("invalid credentials").isEqualTo(unknown);
        assertThat(refusal(sasl("SASL_PLAINTEXT", "PLAIN", "alice", "queen"))).contains("invalid credentials");
    }

    private static String refusal(Map<String, Object> config) {
        try (Admin refused = Admin.create(config)) {
            ExecutionException failure = org.junit.jupiter.api.Assertions.assertThrows(
                    ExecutionException.class, () -> refused.listTopics().names().get());
            assertThat(failure).hasCauseInstanceOf(SaslAuthenticationException.class);
            return String.valueOf(failure.getCause().getMessage());
        }
    }

    @Test
    void plainKnowsTheUsersOfTheConfigurationAndThoseOfTheCluster() throws Exception {
        allow("carol", ResourceType.CLUSTER, PatternType.LITERAL, "kafka-cluster", AclOperation.DESCRIBE);
        allow("alice", ResourceType.CLUSTER, PatternType.LITERAL, "kafka-cluster", AclOperation.DESCRIBE);
        for (Map.Entry<String, String> user :
                Map.of("carol", "cabbage", "alice", "wonderland").entrySet()) {
            try (Admin mine = Admin.create(sasl("SASL_PLAINTEXT", "PLAIN", user.getKey(), user.getValue()))) {
                assertThat(mine.describeUserScramCredentials().users().get()).contains("alice");
            }
        }
    }

    /** As kafka-python and older clients of sarama log in. */
    @Test
    void aTokenMayComeWithoutARequestAroundIt() throws Exception {
        try (RawClient client = handshaken(0)) {
            client.send(RawClient.frame("\0carol\0cabbage".getBytes(UTF_8)));
            assertThat(client.receive().remaining()).isZero();
            client.send(ApiKeys.METADATA, 1, 2, new MetadataRequestData().setTopics(List.of()));
            assertThat(client.receive(ApiKeys.METADATA, 1, 2, new MetadataResponseData())
                            .brokers())
                    .hasSize(1);
        }
        try (RawClient client = handshaken(0)) {
            client.send(RawClient.frame("\0a\0b".getBytes(UTF_8)));
            assertThat(client.isHungUpOn())
                    .as("hung up on for a wrong password")
                    .isTrue();
        }
    }

    private static RawClient handshaken(int version) throws Exception {
        String address = broker.address("SASL_PLAINTEXT");
        RawClient client = new RawClient(Integer.parseInt(address.substring(address.indexOf(':') + 1)));
        client.send(ApiKeys.SASL_HANDSHAKE, version, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
        assertThat(client.receive(ApiKeys.SASL_HANDSHAKE, version, 1, new SaslHandshakeResponseData())
                        .errorCode())
                .isZero();
        return client;
    }

    @ParameterizedTest
    @ValueSource(strings = {"SSL", "NATIVE"})
    void aCertificateNamesItsUser(String listener) throws Exception {
        String topic = "by-certificate-" + listener;
        broker.topic(topic, 1);
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", broker.address(listener));
        config.put("security.protocol", "SSL");
        trusting(config);
        try (Admin nobody = Admin.create(config)) {
            assertThatThrownBy(() -> nobody.listTopics().names().get())
                    .hasCauseInstanceOf(SslAuthenticationException.class);
        }
        config.put("ssl.keystore.type", "PKCS12");
        config.put("ssl.keystore.location", bob.toString());
        config.put("ssl.keystore.password", Certificates.PASSWORD);
        assertThatThrownBy(() -> send(config, topic, 0)).hasCauseInstanceOf(TopicAuthorizationException.class);
        allow("bob", ResourceType.TOPIC, PatternType.LITERAL, topic, AclOperation.WRITE);
        send(config, topic, 10);
    }

    @Test
    void theReactiveClientLogsInToo() throws Exception {
        broker.topic("reactive", 1);
        allow("alice", ResourceType.TOPIC, PatternType.LITERAL, "reactive", AclOperation.WRITE);
        Vertx vertx = Vertx.vertx();
        try {
            assertThat(sent(vertx, sasl("SASL_SSL", "SCRAM-SHA-256", "alice", "wonderland")))
                    .isZero();
            assertThat(sent(vertx, sasl("SASL_PLAINTEXT", "PLAIN", "alice", "wonderland")))
                    .isOne();
            assertThatThrownBy(() -> sent(vertx, sasl("SASL_SSL", "SCRAM-SHA-256", "alice", "queen")))
                    .isInstanceOf(SaslAuthenticationException.class);
            assertThatThrownBy(() -> sent(vertx, sasl("SASL_SSL", "PLAIN", "alice", "wonderland")))
                    .hasMessageContaining("SCRAM-SHA-512");
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
        }
    }

    private static long sent(Vertx vertx, Map<String, Object> config) {
        Map<String, String> properties = new HashMap<>();
        config.forEach((key, value) -> properties.put(key, value.toString()));
        TailraceClient client = TailraceClient.create(
                vertx,
                ClientOptions.of(properties.get("bootstrap.servers")).withSecurity(ClientSecurity.of(properties)));
        try {
            return client.producer(new ByteArraySerializer(), new ByteArraySerializer())
                    .send(new ProducerRecord<>("reactive", value(1)))
                    .await()
                    .atMost(Duration.ofSeconds(60))
                    .offset();
        } finally {
            client.close().await().atMost(Duration.ofSeconds(60));
        }
    }

    @Test
    @Tag("cluster")
    void theReactiveClientNamesWrongSecuritySettings() {
        Vertx vertx = Vertx.vertx();
        // A client tries for two minutes by default; each of these is known to be hopeless much earlier.
        Map<String, CompletableFuture<?>> sent = Map.of(
                "TLS or a login",
                send(vertx, "SASL_SSL", ClientSecurity.none()),
                "no TLS connection",
                send(vertx, "PLAINTEXT", ClientSecurity.encrypted()),
                "certification path",
                send(vertx, "SASL_SSL", ClientSecurity.encrypted()),
                "a login",
                send(vertx, "SASL_PLAINTEXT", ClientSecurity.none()));
        sent.forEach((cause, outcome) -> assertThat(outcome)
                .failsWithin(Duration.ofSeconds(60))
                .withThrowableOfType(ExecutionException.class)
                .withMessageContaining(cause));
        vertx.close().await();
    }

    private static CompletableFuture<?> send(Vertx vertx, String listener, ClientSecurity security) {
        return TailraceClient.create(
                        vertx, ClientOptions.of(broker.address(listener)).withSecurity(security))
                .producer(new ByteArraySerializer(), new ByteArraySerializer())
                .send(new ProducerRecord<>("reactive", value(1)))
                .subscribeAsCompletionStage();
    }

    @Test
    void usersComeAndGo() throws Exception {
        user("eve", "e");
        assertThat(admin.describeUserScramCredentials(List.of("eve"))
                        .description("eve")
                        .get()
                        .credentialInfos())
                .containsExactly(new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096));
        admin.alterUserScramCredentials(List.of(new UserScramCredentialDeletion("eve", ScramMechanism.SCRAM_SHA_256)))
                .all()
                .get();
        assertThatThrownBy(() -> admin.describeUserScramCredentials(List.of("eve"))
                        .description("eve")
                        .get())
                .hasCauseInstanceOf(ResourceNotFoundException.class);
        assertThatThrownBy(() -> admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                                "eve", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 10), "e")))
                        .all()
                        .get())
                .hasCauseInstanceOf(UnacceptableCredentialException.class);
    }

    @Test
    @Tag("cluster")
    void certificatesAndPasswordsChangeWhileListenersAreOpen() throws Exception {
        Path renewed = new Certificates(dir).identity("renewed");
        String store = "listener.name.sasl_ssl.ssl.keystore.location";
        assertThat(certificateOf("SASL_SSL")).isEqualTo("CN=server");
        alterNode(store, renewed.toString(), AlterConfigOp.OpType.SET);
        await().untilAsserted(() -> assertThat(certificateOf("SASL_SSL")).isEqualTo("CN=renewed"));
        alterNode(store, "", AlterConfigOp.OpType.DELETE);
        await().untilAsserted(() -> assertThat(certificateOf("SASL_SSL")).isEqualTo("CN=server"));

        String users = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
        alterNode(
                users,
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_dave=\"daisy\";",
                AlterConfigOp.OpType.SET);
        await().ignoreExceptions().untilAsserted(() -> {
            try (Admin dave = Admin.create(sasl("SASL_PLAINTEXT", "PLAIN", "dave", "daisy"))) {
                assertThat(dave.describeCluster().clusterId().get(10, TimeUnit.SECONDS))
                        .isNotEmpty();
            }
        });
        alterNode(users, "", AlterConfigOp.OpType.DELETE);
    }

    private static void alterNode(String key, String value, AlterConfigOp.OpType how) throws Exception {
        admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.BROKER, "1"),
                        List.of(new AlterConfigOp(new ConfigEntry(key, value), how))))
                .all()
                .get(30, TimeUnit.SECONDS);
    }

    /** The identity in a listener's certificate, without verifying it. */
    private static String certificateOf(String listener) throws Exception {
        SSLContext credulous = SSLContext.getInstance("TLS");
        credulous.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        String[] address = broker.address(listener).split(":");
        try (SSLSocket socket =
                (SSLSocket) credulous.getSocketFactory().createSocket(address[0], Integer.parseInt(address[1]))) {
            socket.startHandshake();
            X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            return certificate.getSubjectX500Principal().getName();
        }
    }
}
