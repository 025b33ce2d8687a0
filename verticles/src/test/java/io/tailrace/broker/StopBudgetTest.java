// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.config.HttpConfig;
import io.tailrace.cluster.controller.ControllerConfig.Scaling;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StopBudgetTest {

    private final StopBudget budget = new StopBudget(Scaling.DEFAULT_SHUTDOWN_WAIT_MS, HttpConfig.DEFAULT_MOVE_MS);

    /** {@code conf/kubernetes/check} has the same test for pods. */
    @ParameterizedTest
    @CsvSource({
        "packaging/debian/tailrace.service, 1",
        "conf/container/compose.yaml, 1",
        "conf/container/compose-scaled.yaml, 2"
    })
    void eachSupervisorAllowsAWholeStop(String file, int services) throws IOException {
        assertThat(Pattern.compile("(?:TimeoutStopSec=|stop_grace_period: )(\\d+)")
                        .matcher(Files.readString(Golden.REPOSITORY.resolve(file)))
                        .results()
                        .map(seconds -> 1000 * Long.parseLong(seconds.group(1))))
                .hasSize(services)
                .containsOnly(budget.timeoutMs());
    }

    @Test
    void aLongerMoveOfBrowsersTakesNoTimeFromTheOtherSteps() {
        assertThat(new StopBudget(Scaling.DEFAULT_SHUTDOWN_WAIT_MS, 120_000).drainTimeoutMs(120_000))
                .isEqualTo(budget.drainTimeoutMs(HttpConfig.DEFAULT_MOVE_MS));
    }

    @Test
    void onlyALongHandoverShortensTheWaitForStreams() {
        assertThat(budget.drainTimeoutMs(10_000))
                .as("covers the retries of a write")
                .isGreaterThan(45_000);
        assertThat(budget.drainTimeoutMs(40_000)).isEqualTo(25_000);
        assertThat(budget.drainTimeoutMs(100_000)).isOne();
    }
}
