// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.LiveHeap;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The sizing page must predict the live heap of each kind of client to within 30 %. */
@Tag("cluster")
@Timeout(300)
final class BrowserHeapIT {

    private static final int CLIENTS = 400;

    private static ClusterProcesses cluster;
    private static GatewayNode node;

    /** All clients stay until the end, so that no measurement includes the release of earlier ones. */
    private static Crowd crowd;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        cluster = new ClusterProcesses(dir, 1);
        List<String> jvm = new ArrayList<>(NodeJvm.SMALL);
        jvm.addAll(List.of("-XX:ActiveProcessorCount=2", "-XX:MarkSweepDeadRatio=0"));

        node = GatewayNode.start(cluster, 1, NodeJvm.measured(jvm), null);
        node.awaitHealthy();
        Crowd.prepare(node);
        crowd = new Crowd(node);
    }

    @AfterAll
    static void stop() throws IOException {
        crowd.close();
        cluster.close();
    }

    @Test
    void pagesThatFollowThreeKeys() throws Exception {
        assertPredicted(cost("WebSocket") + 3 * (cost("subscription") + cost("partition")), i -> crowd.follow(3));
    }

    @Test
    void pagesWithPresence() throws Exception {
        assertPredicted(
                cost("WebSocket")
                        + cost("subscription")
                        + cost("partition")
                        + cost("presence")
                        + cost("watch")
                        + cost("room"),
                i -> crowd.offer(Crowd.Kind.PRESENCE));
    }

    @Test
    void pagesWithATable() throws Exception {
        assertPredicted(cost("WebSocket") + cost("table"), i -> crowd.offer(Crowd.Kind.TABLE));
    }

    @Test
    void eventStreams() throws Exception {
        assertPredicted(
                cost("HTTP connection") + cost("event stream") + cost("subscription") + cost("partition"),
                i -> crowd.offer(Crowd.Kind.EVENT_STREAM));
    }

    /** Returns the bytes in the page's row that begins with this text. */
    private static double cost(String part) throws IOException {
        return Pattern.compile("(?m)^\\| " + part + "[^|]*\\| ([\\d.]+) \\|$")
                .matcher(Files.readString(Path.of("../../docs/operations/sizing.md")))
                .results()
                .mapToDouble(row -> 1_000 * Double.parseDouble(row.group(1)))
                .findFirst()
                .orElseThrow();
    }

    private static void assertPredicted(double predicted, Crowd.Task client) throws Exception {
        Crowd.inParallel(64, client); // the first clients also load classes and create shared state
        long before = LiveHeap.bytes(node.pid()).orElseThrow();
        int clients = 0;
        double measured;
        do { // further clients dilute what the node allocates in the background
            Crowd.inParallel(CLIENTS, client);
            clients += CLIENTS;
            measured = (double) (LiveHeap.bytes(node.pid()).orElseThrow() - before) / clients;
        } while (Math.abs(predicted / measured - 1) > 0.3 && clients < 5 * CLIENTS);
        System.out.printf("bytes for a client: predicted %.0f, measured %.0f%n", predicted, measured);
        assertThat(predicted / measured).isBetween(0.7, 1.3);
    }
}
