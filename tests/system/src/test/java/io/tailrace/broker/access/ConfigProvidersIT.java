// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.cli.CommandLine;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node and the commands take a password from a file, and no client learns it. */
final class ConfigProvidersIT {

    private static final String MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String JAAS = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
    private static final String SECRET = "open-sesame";
    private static final ConfigResource NODE = new ConfigResource(ConfigResource.Type.BROKER, "1");

    @TempDir
    static Path dir;

    private static String reference;
    private static BrokerFixture broker;

    @BeforeAll
    static void start() throws Exception {
        Path secrets = Files.writeString(dir.resolve("secrets.properties"), "alice=" + SECRET + "\nhours=5\n");
        reference = "${file:" + secrets + ":alice}";
        broker = BrokerFixture.start(
                dir.resolve("data"),
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
                "sasl.enabled.mechanisms",
                "PLAIN",
                "config.providers",
                "file",
                "log.retention.hours",
                "${file:" + secrets + ":hours}",
                "sasl.oauthbearer.token.endpoint.url",
                "https://node:" + reference + "@localhost/token",
                "super.users",
                "User:" + reference,
                JAAS,
                MODULE + "user_alice=\"" + reference + "\";");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void thePasswordOfTheFileLogsInAndTheReferenceDoesNot() throws Exception {
        try (Admin right = admin(SECRET);
                Admin wrong = admin(reference)) {
            assertThat(right.describeCluster().nodes().get()).hasSize(1);
            assertThatThrownBy(() -> wrong.describeCluster().nodes().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }
    }

    @Test
    void describeConfigsHidesResolvedText() throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.address("PLAINTEXT")))) {
            Config config = admin.describeConfigs(List.of(NODE), new DescribeConfigsOptions().includeSynonyms(true))
                    .all()
                    .get()
                    .get(NODE);

            assertThat(config.get("log.retention.hours").value()).isEqualTo("5");
            assertThat(config.get("super.users").isSensitive()).isTrue();
            assertThat(config.entries()).allSatisfy(entry -> assertThat(entry.value() + entry.synonyms())
                    .doesNotContain(SECRET));
        }
    }

    @Test
    void aDynamicSettingWithAReferenceIsRejected() {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.address("PLAINTEXT")))) {
            Map.of(
                            NODE,
                            new ConfigEntry(JAAS, MODULE + "user_eve=\"" + reference + "\";"),
                            new ConfigResource(ConfigResource.Type.BROKER, ""),
                            new ConfigEntry("errors.deadletterqueue.topic.name.prefix", reference))
                    .forEach((resource, entry) -> assertThatThrownBy(() -> admin.incrementalAlterConfigs(Map.of(
                                            resource, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                                    .all()
                                    .get())
                            .hasCauseInstanceOf(InvalidRequestException.class)
                            .hasMessageContaining(entry.name())
                            .hasMessageNotContaining(SECRET));
        }
    }

    @Test
    void aCommandResolvesTheReferencesOfItsFile() throws Exception {
        assertThat(listTopics(reference)).startsWith("0 ");
        assertThat(listTopics(reference.replace(":alice", ":nobody")))
                .doesNotStartWith("0 ")
                .contains("sasl.jaas.config", ":nobody} has no value");
    }

    /** Returns the exit code and the output. */
    private static String listTopics(String password) throws Exception {
        Path file = Files.writeString(
                dir.resolve("client.properties"),
                "config.providers=file\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                        + login(password));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
        int code = new CommandLine(Map.of(), () -> "", InputStream.nullInputStream(), out, out)
                .run("topics", "-s", broker.address("SASL_PLAINTEXT"), "--command-config", file.toString())
                .orElseThrow();
        return code + " " + printed.toString(StandardCharsets.UTF_8);
    }

    private static Admin admin(String password) {
        return Admin.create(Map.of(
                "bootstrap.servers",
                broker.address("SASL_PLAINTEXT"),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                login(password)));
    }

    private static String login(String password) {
        return MODULE + "username=\"alice\" password=\"" + password + "\";";
    }
}
