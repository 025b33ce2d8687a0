// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pages begin large messages while their node is paused, so one poll of its event loop finds more bytes than fit. */
@Tag("cluster")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
@RunsAlone
final class UnfinishedUploadsIT {

    private static final int PAGES = 150;
    private static final byte[] PAYLOAD = new byte[900_000];

    /** A whole fragment waits in the heap, and a part of one in direct memory. */
    @ParameterizedTest
    @CsvSource({"0, -Xmx128m", "1, -Xmx1g"})
    void theNodeRefusesSomeAndServesOthers(int missingBytes, String heap, @TempDir Path dir) throws Exception {
        List<String> jvm = List.of(
                heap,
                "-XX:MaxDirectMemorySize=64m",
                "-XX:+UseSerialGC",
                "-XX:ActiveProcessorCount=2",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError");
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            GatewayNode node = GatewayNode.start(cluster, 1, NodeJvm.tailrace(jvm), null, "shards", "2");
            node.awaitHealthy();
            try (HealthyClients healthy = new HealthyClients(node);
                    Crowd crowd = new Crowd(node)) {
                List<Callable<Boolean>> uploads = new ArrayList<>();
                for (int i = 0; i < PAGES; i++) {
                    RawSocket page = crowd.open();
                    uploads.add(() -> tryUpload(page, missingBytes));
                }

                runWhilePaused(cluster, uploads);

                cluster.eventually(
                        () -> assertThat(node.memory("refusals_total")).isPositive());
                healthy.exchange(3, 100);
            }
            eventually(() -> assertThat(node.memory("utilization")).isLessThan(0.01));
            node.assertUnharmed();
        }
    }

    private static boolean tryUpload(RawSocket page, int missingBytes) throws IOException {
        try {
            page.send(RawSocket.TEXT, PAYLOAD, missingBytes);
            return true;
        } catch (SocketException refused) {
            return false;
        }
    }

    private static void runWhilePaused(ClusterProcesses cluster, List<Callable<Boolean>> uploads) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        cluster.pause(1);
        List<Future<Boolean>> results = uploads.stream().map(threads::submit).toList();
        threads.shutdown();
        threads.awaitTermination(1, TimeUnit.SECONDS); // small socket buffers would block the uploads forever
        cluster.resume(1);
        for (Future<Boolean> result : results) {
            result.get();
        }
    }
}
