// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.simulation.platform.RewritingLoader;
import io.tailrace.support.TestOptions;
import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the Java client in simulated time, and checks its {@link Contract}. {@code -Dtailrace.seeds=N} runs more seeds, and
 * {@code -Dtailrace.seed=N} repeats one with its log, or selects the first of many.
 */
@Tag("cluster")
class ProcessingModelTest {

    private static final int QUICK_SEEDS = 100;

    @Test
    void keepsItsPromises() throws ReflectiveOperationException {
        Method run = new RewritingLoader(List.of(), List.of(ModelSocket.class))
                .loadClass(ProcessingModel.class.getName())
                .getMethod("run", long.class);
        long first = TestOptions.seed();
        long seeds = TestOptions.seedCount(QUICK_SEEDS);
        StringBuilder failures = new StringBuilder();
        for (long seed = first; seed < first + seeds; seed++) {
            List<?> report = (List<?>) run.invoke(null, seed);
            report.stream().limit(seeds == 1 ? Long.MAX_VALUE : 1).forEach(line -> failures.append('\n')
                    .append(line));
        }
        assertThat(failures.toString()).isEmpty();
    }
}
