// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.RunsAlone;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One cluster with every feature on, under the faults that a seed chooses. {@code bin/chaos everything} runs it for longer. */
@Tag("cluster")
@RunsAlone
class EverythingIT {

    @Test
    void nothingIsLostAndTheStatusTellsTheTruth() throws Exception {
        EverythingOptions options = EverythingOptions.fromProperties();
        Path dir = Path.of("target", "chaos", "everything-" + options.seed()).toAbsolutePath();
        EverythingRun run = new EverythingRun(dir, options);

        List<Anomaly> anomalies = run.run();

        assertThat(anomalies.stream().limit(30).map(Anomaly::toString))
                .as("%d anomalies; the logs are in %s. To repeat the run:%n%s%n", anomalies.size(), dir, run.command())
                .isEmpty();
    }
}
