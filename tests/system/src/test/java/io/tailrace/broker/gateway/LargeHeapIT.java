// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.LiveHeap;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Subscriptions fill gigabytes of a node's heap, and then pages come and go. The node must never be fenced. */
@Tag("cluster")
@Timeout(7_200)
@EnabledIf(TestOptions.IS_FULL)
@RunsAlone
final class LargeHeapIT {

    private static final long LIVE_MIB = Long.getLong("tailrace.heap.mib", 2_048);
    private static final int PAGES_PER_ROUND = 4;
    private static final AtomicInteger KEYS = new AtomicInteger();

    /** These give a subscription 10 KB of small objects, so that 1,600 pages take 2 GiB. */
    private static final String TESTS = IntStream.range(0, 16)
            .mapToObj(i -> "'a.b.c.d.e.f.g.h.i." + i + "':1")
            .collect(Collectors.joining(",", "{", "}"));

    @Test
    void theNodeIsNeverFenced(@TempDir Path dir) throws Exception {
        SafepointLog log =
                new SafepointLog(Path.of("target", "large-heap-pauses.log").toAbsolutePath());
        try (ClusterProcesses cluster = new ClusterProcesses(dir, Integer.getInteger("tailrace.heap.nodes", 3))) {
            // The initial size is that of a heap which follows the machine.
            GatewayNode node = GatewayNode.start(
                    cluster, 1, GatewayNode.launcher("-Xms144m -Xmx" + 4 * LIVE_MIB + "m " + log.flag()), null);
            for (int peer = 2; peer <= cluster.size(); peer++) {
                GatewayNode.start(cluster, peer, NodeJvm.tailrace(NodeJvm.SMALL), null);
            }
            node.awaitHealthy();
            Crowd.prepare(node);
            try (HealthyClients healthy = new HealthyClients(node);
                    Crowd crowd = new Crowd(node)) {
                Callable<String> pauses = log.watch();
                int pages = 0;
                for (; node.memory("bytes") < LIVE_MIB << 20; pages += PAGES_PER_ROUND) {
                    Crowd.inParallel(PAGES_PER_ROUND, i -> addPage(crowd));
                }
                System.out.printf("%d pages have connected: %s%n", pages, pauses.call());

                pauses = log.watch();
                long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("tailrace.heap.seconds", 600));
                for (pages = 0; System.nanoTime() - endNs < 0; pages += PAGES_PER_ROUND) {
                    Crowd.inParallel(PAGES_PER_ROUND, i -> {
                        crowd.closeOldestPage();
                        addPage(crowd);
                    });
                    healthy.exchange(2, 100);
                }
                System.out.printf("%d pages have come and gone: %s%n", pages, pauses.call());
                node.assertUnharmed();

                // This comes last, because it pauses the node for seconds.
                System.out.printf(
                        "resident %d MiB, live heap %d MiB%n",
                        node.statusMib("VmRSS"), LiveHeap.bytes(node.pid()).orElseThrow() >> 20);
            }
        }
    }

    private static void addPage(Crowd crowd) throws IOException {
        String[] frames = IntStream.range(0, 128)
                .mapToObj(id -> Crowd.frame(
                        "sub", id, "narrow", "'filter':{'key':'" + KEYS.incrementAndGet() + "','json':" + TESTS + "}"))
                .toArray(String[]::new);
        assertThat(crowd.open(frames)).isNotNull();
    }
}
