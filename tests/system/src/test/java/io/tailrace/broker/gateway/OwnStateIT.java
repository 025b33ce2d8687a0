// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.cluster.metadata.SystemTopics.AUDIT;
import static io.tailrace.cluster.metadata.SystemTopics.PROTECTION_KEY;
import static io.tailrace.cluster.metadata.SystemTopics.REVOCATIONS;
import static io.tailrace.cluster.metadata.SystemTopics.SCHEMAS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backups.Backups;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.support.Eventually;
import io.tailrace.support.Http;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Neither a slip of an operator nor an end user damages the state of the node or of other users. */
@Tag("cluster")
@Timeout(300)
final class OwnStateIT {
    private static final String OFFSETS = "__consumer_offsets";

    @TempDir
    Path dir;

    private TokenIssuer start(String... more) throws Exception {
        BrokerFixture node = BrokerFixture.start(
                dir.resolve("data"),
                Stream.concat(Stream.of("http.authentication", "basic"), Stream.of(more))
                        .toArray(String[]::new));
        run(node, "users set backend --password secret");
        return new TokenIssuer(node);
    }

    private static TypedLine tryRun(BrokerFixture node, String line) {
        return TypedLine.run(node.address(), new byte[0], line.split(" ", -1));
    }

    private static void run(BrokerFixture node, String line) {
        TypedLine result = tryRun(node, line);
        assertThat(result.code()).as(result.complaints()).isZero();
    }

    private static HttpResponse<String> asBackend(TokenIssuer issuer, String method, String path) throws Exception {
        String login = Base64.getEncoder().encodeToString("backend:secret".getBytes(StandardCharsets.UTF_8));
        return Http.send(issuer.request("", method, path, "").setHeader("authorization", "Basic " + login));
    }

    private static void alter(Admin admin, String topic, String key, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(
                new ConfigEntry(key, value), value.isEmpty() ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
                .all()
                .get();
    }

    @Test
    void internalTopicsKeepTheirRecords() throws Exception {
        try (TokenIssuer issuer = start("audit.enable", "true");
                Admin admin = issuer.broker().admin()) {
            assertThat(tryRun(issuer.broker(), "topics create " + REVOCATIONS).complaints())
                    .contains("protected");
            issuer.revoke("eve");
            List<String> compacted = List.of(SCHEMAS, OFFSETS, "__transaction_state", "__share_group_state");
            compacted.forEach(topic -> issuer.broker().topic(topic, 1, "cleanup.policy", "compact"));
            Eventually.await().until(() -> admin.listTopics().names().get().contains(AUDIT));
            String token = issuer.token("{}");

            for (String topic : Stream.concat(compacted.stream(), Stream.of(REVOCATIONS, AUDIT))
                    .toList()) {
                assertThatThrownBy(
                                () -> admin.deleteTopics(List.of(topic)).all().get())
                        .hasMessageContaining("protected");
                assertThatThrownBy(() -> admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2)))
                                .all()
                                .get())
                        .hasMessageContaining("protected");
                assertThatThrownBy(() -> alter(admin, topic, "cleanup.policy", "compact,delete"))
                        .hasMessageContaining("protected");
                assertThat(tryRun(issuer.broker(), "topics trim " + topic + " --before latest")
                                .complaints())
                        .contains("protected");
                assertThat(asBackend(issuer, "DELETE", "/v1/admin/topics/" + topic)
                                .body())
                        .contains("protected");
                assertThat(Http.send(issuer.request(
                                        token, "POST", "/v1/topics/" + topic + "/records", "{'key':'k','value':'v'}"))
                                .statusCode())
                        .isEqualTo(403);
                assertThat(asBackend(issuer, "GET", "/v1/admin/topics").body()).doesNotContain(topic);
                assertThat(asBackend(issuer, "GET", "/v1/admin/topics?internal=true")
                                .body())
                        .contains(topic);
            }
            for (String topic : List.of(REVOCATIONS, AUDIT)) {
                assertThatThrownBy(() -> alter(admin, topic, "retention.ms", "1000"))
                        .hasMessageContaining("at least");
                assertThatThrownBy(() -> alter(admin, topic, "retention.bytes", "1"))
                        .hasMessageContaining("must be -1");
                alter(admin, topic, "retention.ms", "999000000");
            }
            assertThatThrownBy(() -> alter(admin, REVOCATIONS, "retention.ms", ""))
                    .hasMessageContaining("at least");
            assertThatThrownBy(() -> alter(admin, REVOCATIONS, "max.message.bytes", "10"))
                    .hasMessageContaining("at least");
            assertThatThrownBy(() -> alter(admin, SCHEMAS, "cleanup.policy", ""))
                    .hasMessageContaining(PROTECTION_KEY);
            assertThatThrownBy(() -> alter(admin, REVOCATIONS, PROTECTION_KEY, "false"))
                    .hasMessageContaining("revoked tokens");
            alter(admin, SCHEMAS, PROTECTION_KEY, "false");
            admin.deleteTopics(List.of(SCHEMAS)).all().get();
        }
    }

    @Test
    void lostRevocationsEndAllOlderTokensForGood() throws Exception {
        String[] settings = {"cluster.secret", "0123456789abcdef", "http.authentication", "basic"};
        String revoked;
        try (TokenIssuer issuer = start(settings)) {
            revoked = issuer.token("{'name':'eve'}");
            String other = issuer.token("{'name':'ann'}");
            issuer.revoke("eve");
            issuer.broker().restart();
            assertThat(read(issuer, other).statusCode()).isEqualTo(200);
        }
        Files.move(dir.resolve("data/" + REVOCATIONS + "-0"), dir.resolve("removed"));

        try (TokenIssuer issuer = new TokenIssuer(BrokerFixture.start(dir.resolve("data"), settings))) {
            issuer.revoke("bob");
            assertThat(read(issuer, revoked).body()).contains("was revoked");
            String fresh = issuer.token("{'name':'ann'}");
            issuer.broker().restart();
            assertThat(read(issuer, revoked).body()).contains("was revoked");
            assertThat(read(issuer, fresh).statusCode()).isEqualTo(200);
        }
    }

    /** The restore point is older than the first revocation, so it lacks even their topic. */
    @Test
    void aRestoreEndsAllOlderTokens() throws Exception {
        String[] settings = {"cluster.secret", "0123456789abcdef", "http.authentication", "basic"};
        Backups backups = new Backups(dir.resolve("backup"));
        String revoked;
        String point;
        try (TokenIssuer issuer = start(backups.settings(settings))) {
            revoked = issuer.token("{'name':'eve'}");
            issuer.broker().topic("chat", 1);
            point = backups.awaitPoint().toString();
            issuer.revoke("eve");
        }
        assertThat(backups.restore(dir.resolve("restored"), "--at", point)).contains("Restored node 1");

        try (TokenIssuer issuer = new TokenIssuer(BrokerFixture.start(dir.resolve("restored"), settings))) {
            assertThat(read(issuer, revoked).body()).contains("was revoked");
            String fresh = issuer.token("{'name':'eve'}");
            issuer.broker().restart();
            assertThat(read(issuer, revoked).body()).contains("was revoked");
            assertThat(read(issuer, fresh).statusCode()).isEqualTo(200);
        }
    }

    @Test
    void anUnsignedTokenDoesNotGiveTheRightsOfAnotherUser() throws Exception {
        String fields =
                "{'by':'admin','user':'admin','until':9999999999999,'topics':[],'reads':true,'writes':true,'data':{'a':1}}";
        String token = Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString(fields.replace('\'', '"').getBytes(UTF_8)) + ".";
        try (TokenIssuer node = new TokenIssuer(BrokerFixture.start(
                dir.resolve("data"),
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:admin"))) {
            assertThat(read(node, token).body()).contains("User:ANONYMOUS may not use one of admin");
        }
    }

    private static HttpResponse<String> read(TokenIssuer issuer, String token) {
        return Eventually.await()
                .until(() -> Http.send(issuer.request(token, "GET", "/v1/topics", "")), it -> it.statusCode() != 503);
    }

    @Test
    void onlyItsOwnerResumesAProducer() throws Exception {
        String publish = "{'type':'pub','seq':1,'topic':'chat','value':'once'}";
        try (TokenIssuer issuer = start()) {
            issuer.broker().topic("chat", 1);
            String producer;
            try (Socket ann = session(issuer, "ann", "")) {
                TokenIssuer.send(ann, publish);
                producer = ann.next("producer").getString("producer");
                ann.next("pubbed");
            }
            // Nodes read it in this way.
            String plain = Long.toString(Long.parseLong(producer));
            for (Map.Entry<String, String> claim :
                    Map.of("eve", producer, "mallory", plain).entrySet()) {
                try (Socket other = session(issuer, claim.getKey(), claim.getValue())) {
                    assertThat(other.next("welcome").getBoolean("resumed")).isFalse();
                }
            }

            issuer.broker().restart();
            try (Socket ann = session(issuer, "ann", producer)) {
                assertThat(ann.next("welcome").getBoolean("resumed")).isTrue();
                TokenIssuer.send(ann, publish);
                ann.next("pubbed");
            }
            assertThat(issuer.broker().readAll("chat", 1)).hasSize(1);
        }
    }

    @Test
    void tokensAndProducersOutliveARotationOfTheSecret() throws Exception {
        String publish = "{'type':'pub','seq':1,'topic':'chat','value':'once'}";
        List<String> old;
        List<String> fresh;
        String producer;
        try (TokenIssuer issuer = start("cluster.secret", "old")) {
            old = tokensOfBothKeys(issuer);
            issuer.broker().topic("chat", 1);
            try (Socket ann = session(issuer, "ann", "")) {
                TokenIssuer.send(ann, publish);
                producer = ann.next("producer").getString("producer");
                ann.next("pubbed");
            }
        }
        try (TokenIssuer issuer = restartWithSecrets("new", "old")) {
            assertThat(old).allMatch(it -> read(issuer, it).statusCode() == 200);
            fresh = tokensOfBothKeys(issuer);
            try (Socket eve = session(issuer, "eve", producer);
                    Socket ann = session(issuer, "ann", producer)) {
                assertThat(eve.next("welcome").fieldNames()).doesNotContain("producer");
                JsonObject welcome = ann.next("welcome");
                assertThat(welcome.getBoolean("resumed")).isTrue();
                producer = welcome.getString("producer");
            }
        }
        try (TokenIssuer issuer = restartWithSecrets("new", "")) {
            assertThat(fresh).allMatch(it -> read(issuer, it).statusCode() == 200);
            assertThat(old).allMatch(it -> read(issuer, it).statusCode() == 401);
            try (Socket ann = session(issuer, "ann", producer)) {
                assertThat(ann.next("welcome").getBoolean("resumed")).isTrue();
                TokenIssuer.send(ann, publish);
                assertThat(ann.next("pubbed").getLong("offset")).isZero();
            }
        }
    }

    private static List<String> tokensOfBothKeys(TokenIssuer issuer) throws Exception {
        List<String> tokens = List.of(issuer.token("{}"), issuer.token("{'name':'ann'}"));
        // A token with this claim is signed with the key that only nodes have.
        assertThat(tokens)
                .extracting(it -> new JsonObject(
                                Buffer.buffer(Base64.getUrlDecoder().decode(it.split("\\.", -1)[1])))
                        .containsKey("tailrace.account"))
                .containsExactly(true, false);
        return tokens;
    }

    private TokenIssuer restartWithSecrets(String own, String accepted) {
        return new TokenIssuer(BrokerFixture.start(
                dir.resolve("data"),
                "http.authentication",
                "basic",
                "cluster.secret",
                own,
                "cluster.accepted.secret",
                accepted));
    }

    private static Socket session(TokenIssuer issuer, String user, String producer) throws Exception {
        JsonObject hello = JsonObject.of(
                "type", "hello", "session", "5f0c5b1e9d2a4c77", "token", issuer.token("{'name':'" + user + "'}"));
        Socket socket = Socket.open(Http.CLIENT, issuer.socketAddress("/v1/socket"), "tailrace.v1.json");
        socket.send((producer.isEmpty() ? hello : hello.put("producer", producer)).encode());
        return socket;
    }

    @Test
    void theCauseOfAFailingBackupNeedsTheRightToReadSettings() throws Exception {
        String cause = "the backup fails: ";
        Path store = Files.createFile(dir.resolve("private-place")).resolve("below");
        try (TokenIssuer issuer = start(
                "backup.to",
                store.toString(),
                "backup.interval.ms",
                "1000",
                "backup.secret",
                "0123456789abcdef",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS")) {
            run(issuer.broker(), "rules allow backend describe --cluster");

            Eventually.await().untilAsserted(() -> assertThat(
                            tryRun(issuer.broker(), "events").lines())
                    .anyMatch(line -> line.contains(cause)));

            for (String path : List.of("/v1/admin/status", "/v1/admin/events")) {
                assertThat(asBackend(issuer, "GET", path).body())
                        .contains("backup-failing", "describe-configs")
                        .doesNotContain(cause);
            }
            run(issuer.broker(), "rules allow backend describe-configs --cluster");
            assertThat(asBackend(issuer, "GET", "/v1/admin/status").body()).contains(cause);
        }
    }

    @Test
    void aGroupThatHasNeverCommittedShowsItsTopics() throws Exception {
        try (TokenIssuer issuer = start("group.initial.rebalance.delay.ms", "0", "offsets.topic.num.partitions", "1");
                KafkaConsumer<String, String> reader = new KafkaConsumer<>(
                        Map.of(
                                "bootstrap.servers",
                                issuer.broker().address(),
                                "group.id",
                                "g",
                                "enable.auto.commit",
                                "false"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            issuer.broker().topic("chat", 1);
            reader.subscribe(List.of("chat"));
            while (reader.assignment().isEmpty()) {
                reader.poll(Duration.ofMillis(100));
            }
            assertThat(asBackend(issuer, "GET", "/v1/admin/groups").body())
                    .contains("\"topics\":1", "\"uncommitted\":true");
        }
    }
}
