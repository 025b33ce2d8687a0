// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts three nodes in turn, while the stock packages write AI answers, a Yjs document and a long stream.
 *
 * <p>{@code -Dtailrace.streams.full=true} runs it at full size.
 */
@Tag("cluster")
@Timeout(1800)
final class StreamRestartsIT {

    private static final boolean IS_FULL = Boolean.getBoolean("tailrace.streams.full");
    private static final int ANSWERS = IS_FULL ? 100 : 10;
    private static final int DOCUMENT_BYTES = IS_FULL ? 5_500_000 : 1_200_000;
    private static final int MESSAGES = IS_FULL ? 200_000 : 20_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** Without the optimizing compiler, encrypting the images between nodes blocks their event loops. */
    private static final List<String> FLAGS = IS_FULL ? List.of("-Xmx256m", "-XX:+UseSerialGC") : NodeJvm.SMALL;

    @TempDir
    Path dir;

    private final int[] ports = {FreePorts.one(), FreePorts.one(), FreePorts.one()};

    @Test
    void aRollingRestartLosesAndRepeatsNothing() throws Exception {
        StreamPackages.install();
        Path output = dir.resolve("packages.out");
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3);
                Admin admin = cluster.admin()) {
            for (int node = 1; node <= 3; node++) {
                start(cluster, node);
            }
            cluster.eventually(
                    TIMEOUT, () -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                            .hasSize(3));
            admin.createTopics(List.of(new NewTopic("streams", 3, (short) 3).configs(Map.of(StreamTopics.KEY, "true"))))
                    .all()
                    .get();
            awaitComplete(cluster, admin);
            Process packages = new ProcessBuilder(command())
                    .directory(StreamPackages.DIR.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                cluster.eventually(TIMEOUT, () -> assertThat(output).content().contains("started"));
                for (int node = 1; node <= 3 && packages.isAlive(); node++) {
                    cluster.stop(node);
                    start(cluster, node);
                    awaitComplete(cluster, admin);
                }
                packages.getOutputStream().close();
                assertThat(packages.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                        .as("%s", Files.readString(output))
                        .isTrue();
                assertThat(packages.exitValue())
                        .as("%s", Files.readString(output))
                        .isZero();
            } finally {
                packages.destroyForcibly();
            }
            StreamPackages.readWithPython(new StreamClient(ports[0]).base() + "numbers", MESSAGES);
        }
    }

    private void start(ClusterProcesses cluster, int node) throws Exception {
        cluster.start(node, NodeJvm.tailrace(FLAGS), "http.port", Integer.toString(ports[node - 1]));
    }

    private List<String> command() {
        List<String> words =
                new ArrayList<>(List.of("node", "restart.js", "" + ANSWERS, "" + DOCUMENT_BYTES, "" + MESSAGES));
        IntStream.of(ports).forEach(port -> words.add("http://127.0.0.1:" + port));
        return words;
    }

    private void awaitComplete(ClusterProcesses cluster, Admin admin) {
        for (int port : ports) {
            cluster.eventually(TIMEOUT, () -> assertThat(
                            new StreamClient(port).put("probe", TEXT, "").statusCode())
                    .isIn(200, 201));
        }
        cluster.eventually(TIMEOUT, () -> assertThat(
                        ClusterProcesses.describe(admin, "streams").partitions())
                .allMatch(it -> it.isr().size() == 3));
    }
}
