// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.LiveHeap;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Many pages reconnect several times, and must leave nothing behind. The test also prints the resident memory. */
@Tag("cluster")
@Timeout(1_800)
@EnabledIf(TestOptions.IS_FULL)
@RunsAlone
final class StormMemoryIT {

    private static final int STORMS = 10;
    private static final int PAGES = Integer.getInteger("tailrace.storms.pages", 5_000);

    @Test
    void stormsDoNotGrowTheLiveHeap(@TempDir Path dir) throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            GatewayNode node = GatewayNode.start(cluster, 1, GatewayNode.launcher(""), null);
            node.awaitHealthy();
            Crowd.prepare(node);
            System.out.println("MiB without pages: " + node.statusMib("VmRSS"));
            try (Crowd crowd = new Crowd(node)) {
                long firstBytes = 0;
                for (int storm = 0; storm <= STORMS; storm++) {
                    Crowd.inParallel(storm == 0 ? 0 : PAGES, i -> crowd.closeOldestPage());
                    Crowd.inParallel(PAGES, i -> {
                        if (!crowd.follow(1)) {
                            until(() -> crowd.follow(1));
                        }
                    });
                    System.out.println("MiB after " + storm + " storms: " + node.statusMib("VmRSS"));
                    if (storm == 0) {
                        firstBytes = LiveHeap.bytes(node.pid()).orElseThrow();
                    }
                }
                for (int seconds = 20; seconds <= 120; seconds += 20) {
                    TimeUnit.SECONDS.sleep(20);
                    System.out.println("MiB " + seconds + " s later: " + node.statusMib("VmRSS"));
                }
                long lastBytes = LiveHeap.bytes(node.pid()).orElseThrow();
                System.out.println("live heap: " + firstBytes + " bytes at first, and " + lastBytes + " at last");
                assertThat(lastBytes).isLessThan(firstBytes + firstBytes / 4);
            }
            node.assertUnharmed();
        }
    }
}
