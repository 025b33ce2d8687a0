// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.FreePorts;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the conformance suite of the Durable Streams protocol, except for its tests of forks and subscriptions. */
@Timeout(600)
final class StreamsConformanceIT {

    private static final int TESTS = 250;

    @TempDir
    Path dir;

    @BeforeAll
    static void install() throws Exception {
        StreamPackages.install();
    }

    @Test
    void aFreshNodePassesWithoutSettings() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("node"))) {
            assertConforms(node.httpPort());
        }
    }

    @Test
    @Tag("cluster")
    void aNodeThatLeadsNoPartitionPasses() throws Exception {
        int port = FreePorts.one();
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3)) {
            cluster.start(1, "http.port", Integer.toString(port));
            cluster.start(2, "http.port", "0");
            cluster.start(3, "http.port", "0");
            try (Admin admin = cluster.admin()) {
                NewTopic topic = new NewTopic("streams", Map.of(0, List.of(2, 3), 1, List.of(3, 2)))
                        .configs(Map.of(StreamTopics.KEY, "true"));
                cluster.eventually(
                        () -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                                .hasSize(3));
                admin.createTopics(List.of(topic)).all().get();
            }
            cluster.eventually(() -> assertThat(new StreamClient(port)
                            .put("first", "text/plain", "")
                            .statusCode())
                    .isIn(200, 201));
            assertConforms(port);
        }
    }

    private void assertConforms(int port) throws Exception {
        Path report = dir.resolve("report.json");
        Path output = dir.resolve("output.txt");
        // The suite's own limit of 5 s for a test measures the speed of the machine.
        ProcessBuilder suite = new ProcessBuilder(
                        "npx",
                        "--no",
                        "--",
                        "vitest",
                        "run",
                        "--testNamePattern=^(?!Fork - )",
                        "--testTimeout=60000",
                        "--reporter=json",
                        "--outputFile=" + report)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        suite.environment().put("STREAMS_URL", "http://127.0.0.1:" + port);
        int exitCode = run(suite);
        assertThat(report).as(Files.readString(output)).exists();

        JsonObject results = new JsonObject(Files.readString(report));
        List<String> failures =
                results.getJsonArray("testResults").getJsonObject(0).getJsonArray("assertionResults").stream()
                        .map(JsonObject.class::cast)
                        .filter(test -> test.getString("status").equals("failed"))
                        .map(test -> test.getString("fullName") + ": "
                                + test.getJsonArray("failureMessages")
                                        .getString(0)
                                        .lines()
                                        .limit(3)
                                        .toList())
                        .toList();
        assertThat(failures).isEmpty();
        assertThat(results.getInteger("numPassedTests")).isEqualTo(TESTS);
        assertThat(exitCode).as(Files.readString(output)).isZero();
    }

    private static int run(ProcessBuilder command) throws Exception {
        Process process = command.directory(StreamPackages.DIR.toFile()).start();
        try {
            return process.waitFor();
        } finally {
            process.descendants().forEach(ProcessHandle::destroy);
            process.destroy();
        }
    }
}
