// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static io.tailrace.broker.StockClients.addUser;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.Command;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the page's model, {@code model/run.js}, against a real node. {@code -Dtailrace.seeds=500} runs more seeds, and
 * {@code -Dtailrace.seed=17} sets the first. A seed fixes the steps, but not their timing.
 */
@Timeout(7_200)
@Tag("browser")
final class PageModelIT {

    private static final int FIRST_SEED = Integer.getInteger("tailrace.seed", 1);
    private static final int SEEDS =
            Integer.getInteger("tailrace.seeds", System.getProperty("tailrace.seed") == null ? 12 : 1);

    @Test
    void eachLiveViewEqualsTheLog(@TempDir Path dir) throws Exception {
        Path checks = NodeTools.file("ws").getParent().getParent();
        try (BrokerFixture node = BrokerFixture.start(
                        dir,
                        "http.authentication",
                        "basic",
                        "auto.create.topics.enable",
                        "false",
                        "log.cleaner.backoff.ms",
                        "200",
                        "log.retention.check.interval.ms",
                        "200");
                Admin admin = node.admin();
                ModelBackend backend = new ModelBackend(node)) {
            addUser(admin, "shop", ScramMechanism.SCRAM_SHA_512, "secret");

            Command.Result result = Command.of(
                            "node", "model/run.js", node.web(), backend.url(), "" + FIRST_SEED, "" + SEEDS)
                    .in(checks)
                    .timeout(Duration.ofSeconds(300 + 10L * SEEDS))
                    .run();

            System.out.println(result.output());
            assertThat(result.exitCode()).as(result.output()).isZero();
            assertThat(result.output()).contains(SEEDS + " of " + SEEDS + " seeds passed");
        }
    }
}
