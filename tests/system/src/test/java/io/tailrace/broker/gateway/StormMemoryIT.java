// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.until;

import io.tailrace.broker.ClusterProcesses;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Prints the resident memory of a node with many pages, before and after they all reconnect several times. */
@Tag("cluster")
@Timeout(1_800)
@EnabledIfSystemProperty(named = "tailrace.storms", matches = "\\d+")
final class StormMemoryIT {

    private static final int PAGES = Integer.getInteger("tailrace.storms.pages", 5_000);

    @Test
    void theNodeAdmitsAllPagesInEachStorm(@TempDir Path dir) throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            GatewayNode node = GatewayNode.start(cluster, 1, GatewayNode.launcher(""), null);
            node.awaitHealthy();
            Crowd.prepare(node);
            System.out.println("MiB without pages: " + node.statusMib("VmRSS"));
            try (Crowd crowd = new Crowd(node)) {
                for (int storm = 0; storm <= Integer.getInteger("tailrace.storms"); storm++) {
                    Crowd.inParallel(storm == 0 ? 0 : PAGES, i -> crowd.closeOldestPage());
                    Crowd.inParallel(PAGES, i -> {
                        if (!crowd.follow(1)) {
                            until(() -> crowd.follow(1));
                        }
                    });
                    System.out.println("MiB after " + storm + " storms: " + node.statusMib("VmRSS"));
                }
                for (int seconds = 20; seconds <= 120; seconds += 20) {
                    TimeUnit.SECONDS.sleep(20);
                    System.out.println("MiB " + seconds + " s later: " + node.statusMib("VmRSS"));
                }
            }
            node.assertUnharmed();
        }
    }
}
