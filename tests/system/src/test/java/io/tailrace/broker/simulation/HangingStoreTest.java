// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The longest simulation. It has its own simulator, so that it runs beside the others. */
@Tag("cluster")
class HangingStoreTest {

    /** Aiven's issue 820. */
    @Test
    void producersContinueWhileTheStoreHangsForTenMinutes(@TempDir Path directory) {
        Report report =
                new Simulator().run(new Scenario(Scenario.Kind.HANGING_STORE, 1, 600_000, Mistake.NONE), directory);

        assertThat(report.violations())
                .as(() -> SimulationTest.describe(report))
                .isEmpty();
    }
}
