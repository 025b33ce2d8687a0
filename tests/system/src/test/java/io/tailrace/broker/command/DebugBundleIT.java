// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.config.KnownConfigKeys;
import io.tailrace.support.FreePorts;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Collects bundles from a node process that has a secret in every secret setting, and logs JSON at DEBUG. */
@Tag("cluster")
final class DebugBundleIT {

    /** Every secret, password and record of this test contains it. */
    private static final String PLANTED = "planted";

    private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String JAAS = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

    @TempDir
    static Path dir;

    private static ClusterProcesses cluster;
    private static String withLogin;
    private static final Map<String, String> SECRETS = new TreeMap<>();

    @BeforeAll
    static void start() throws Exception {
        cluster = new ClusterProcesses(dir, 1);
        withLogin = "127.0.0.1:" + FreePorts.one();
        KnownConfigKeys.definition().configKeys().values().stream()
                .filter(key -> key.type == ConfigDef.Type.PASSWORD)
                .forEach(key -> SECRETS.put(key.name, PLANTED + "-as-the-long-value-number-" + SECRETS.size()));
        Path provided = Files.writeString(dir.resolve("secrets.properties"), "rack=" + PLANTED + "-in-a-file\n");
        SECRETS.put(JAAS, PLAIN + "user_carol=\"" + PLANTED + "-in-a-module\" user_erin=billing;");
        SECRETS.put("sasl.jaas.config", SECRETS.get(JAAS));
        SECRETS.put(
                "sasl.oauthbearer.token.endpoint.url", "https://node:${file:" + provided + ":rack}@localhost/token");
        Map<String, String> settings = new TreeMap<>(SECRETS);
        settings.putAll(Map.of(
                "listeners", "PLAINTEXT://" + cluster.address(1) + ",SASL_PLAINTEXT://" + withLogin,
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users", "User:ANONYMOUS",
                "config.providers", "file",
                "backup.to", dir.resolve("backup").toString(),
                "remote.storage.to", dir.resolve("remote").toString(),
                "log.format", "json"));
        List<String> flags = new ArrayList<>(NodeJvm.SMALL);
        flags.addAll(List.of("-DTAILRACE_LOG_LEVEL=DEBUG", "-Djavax.net.ssl.keyStorePassword=" + PLANTED));
        cluster.start(
                1,
                NodeJvm.tailrace(flags),
                settings.entrySet().stream()
                        .flatMap(it -> Stream.of(it.getKey(), it.getValue()))
                        .toArray(String[]::new));
        cluster.eventually(
                () -> assertThat(cluster.printed(1)).anyMatch(line -> line.contains("Tailrace node 1 serves")));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void run(String input, String... words) {
        TypedLine line = TypedLine.run(cluster.address(1), input.getBytes(UTF_8), words);
        assertThat(line.code()).as(line.complaints()).isZero();
    }

    @Test
    void aBundleHasAllPartsButNoSecretPasswordOrRecord() throws Exception {
        run("", "users", "set", "alice", "--password", PLANTED + "-password");
        run("", "topics", "create", "orders");
        run("", "topics", "create", "billing");
        run(PLANTED + "-record\n", "produce", "orders", "--key", PLANTED + "-key", "--header", "h=" + PLANTED);
        assertThat(TypedLine.run(withLogin, new byte[0], "topics", "--login", "alice:" + PLANTED + "-wrong")
                        .code())
                .isEqualTo(1);
        try (Admin admin = cluster.admin()) {
            ConfigEntry changed = new ConfigEntry(JAAS, PLAIN + "user_dave=\"" + PLANTED + "-at-run-time\";");
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.BROKER, "1"),
                            List.of(new AlterConfigOp(changed, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }

        // Changes become events only when they have paused.
        cluster.eventually(() -> assertThat(
                        TypedLine.run(cluster.address(1), new byte[0], "events").lines())
                .anyMatch(line -> line.contains("orders")));

        Bundle bundle = Bundle.collect(cluster.address(1), dir.resolve("whole.zip"));

        assertThat(bundle.command().code()).as(bundle.command().complaints()).isZero();
        assertThat(bundle.command().complaints())
                .contains("node-1/log.txt has [hidden]")
                .doesNotContain("settings.txt");
        Map<String, String> expected = Map.of(
                "summary.txt", "Nothing is missing.",
                "status.json", "\"problems\"",
                "events.json", "orders",
                "node-1/version.txt", "java: " + Runtime.version(),
                "node-1/settings.txt", "# Set at run time for this node\n" + JAAS + "=[hidden]\n",
                "node-1/log.txt", "authentication failed",
                "node-1/threads.txt", "\"vert.x-eventloop-thread-0\"",
                "node-1/metrics.txt", "tailrace_log_append_bytes_total");
        assertThat(bundle.files()).containsOnlyKeys(expected.keySet());
        expected.forEach((path, text) ->
                assertThat(bundle.files().get(path)).as(path).contains(text).doesNotContainIgnoringCase(PLANTED));
        assertThat(SECRETS).containsKeys("cluster.secret", "backup.secret", "ssl.keystore.key");
        assertThat(bundle.files().get("node-1/settings.txt").lines())
                .contains("log.format=json")
                .containsAll(
                        SECRETS.keySet().stream().map(key -> key + "=[hidden]").toList());
    }

    @Test
    void aUserNeedsToDescribeTheClusterAndItsConfigs() throws Exception {
        Path file = dir.resolve("denied.zip");
        for (String only : List.of("describe", "describe-configs")) {
            run("", "users", "set", only, "--password", PLANTED);
            run("", "rules", "allow", only, only, "--cluster");

            TypedLine denied = Bundle.collect(withLogin, file, "--login", only + ":" + PLANTED)
                    .command();

            assertThat(denied.code()).isEqualTo(1);
            assertThat(denied.complaints()).contains("needs the permissions describe and describe-configs");
            assertThat(file).doesNotExist();
        }
        run("", "rules", "allow", "describe", "describe-configs", "--cluster");
        assertThat(Bundle.collect(withLogin, file, "--login", "describe:" + PLANTED)
                        .files())
                .containsKey("node-1/log.txt");
    }

    @Test
    void anExistingFileStaysAsItIs() throws Exception {
        Path file = Files.writeString(dir.resolve("existing.zip"), "mine");

        TypedLine refused = Bundle.collect(cluster.address(1), file).command();

        assertThat(refused.code()).isEqualTo(1);
        assertThat(refused.complaints()).contains("exists; name a new file");
        assertThat(file).hasContent("mine");
    }

    @Test
    void everyLineThatTheNodePrintsIsJson() throws Exception {
        List<String> lines = cluster.printed(1);
        // The node may be writing the last line. Without the launcher's flags, the JVM and Hazelcast warn on standard
        // error.
        // Before the configuration is read, there are only DEBUG lines of libraries.
        assertThat(lines.subList(0, lines.size() - 1).stream().dropWhile(line -> line.matches("\\d\\S+ DEBUG .*")))
                .filteredOn(line -> !line.matches("WARNING: .*| --add-modules .*|[^{].*HazelcastInstanceFactory"))
                .isNotEmpty()
                .allSatisfy(line ->
                        assertThat(new JsonObject(line).getInteger("node")).isEqualTo(1));
    }
}
