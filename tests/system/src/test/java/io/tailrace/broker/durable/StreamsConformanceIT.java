// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the conformance suite of the Durable Streams protocol, except for its tests of forks and subscriptions. */
@Timeout(600)
final class StreamsConformanceIT {

    private static final int TESTS = 250;

    /** Matches the tests that wait for a long poll to end, for 11 s in all. They run beside the others. */
    private static final String WAITS = ".*(offset=now with long-poll (mode|on empty)|on 204 timeout)";

    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path dir;

    @BeforeAll
    static void install() throws Exception {
        StreamPackages.install();
    }

    @AfterEach
    void stop() {
        for (Process process : processes) {
            process.descendants().forEach(ProcessHandle::destroy);
            process.destroy();
        }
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
                createTopics(admin, topic);
            }
            cluster.eventually(() -> assertThat(new StreamClient(port)
                            .put("first", "text/plain", "")
                            .statusCode())
                    .isIn(200, 201));
            assertConforms(port);
        }
    }

    private void assertConforms(int port) throws Exception {
        Process waits = start("waits", "^(?!Fork - )" + WAITS, port);
        Process others = start("others", "^(?!Fork - |" + WAITS + ")", port);
        assertThat(passedTests("waits", waits) + passedTests("others", others)).isEqualTo(TESTS);
    }

    private Process start(String part, String pattern, int port) throws Exception {
        Process process = Command.of(
                        "node",
                        "node_modules/vitest/vitest.mjs",
                        "run",
                        "--testNamePattern=" + pattern,
                        "--testTimeout=60000", // the suite's own limit of 5 s measures the speed of the machine
                        "--maxConcurrency=20", // its tests of expiry all sleep at the same time
                        "--reporter=json",
                        "--outputFile=" + dir.resolve(part + ".json"))
                .in(StreamPackages.DIR)
                .env("STREAMS_URL", "http://127.0.0.1:" + port)
                .start(dir.resolve(part + ".txt"));
        processes.add(process);
        return process;
    }

    private int passedTests(String part, Process process) throws Exception {
        int exitCode = process.waitFor();
        Path report = dir.resolve(part + ".json");
        Path output = dir.resolve(part + ".txt");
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
        assertThat(exitCode).as(Files.readString(output)).isZero();
        return results.getInteger("numPassedTests");
    }
}
