// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.simulation.platform.RewritingLoader;
import io.tailrace.support.TestOptions;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No single removed or changed file or object loses a record that has another copy. A run tries a seeded sample of the
 * faults; {@code -Dtailrace.full=true} tries all, and {@code -Dtailrace.fault=N} one. TieredRepairIT adds the backup.
 */
@Tag("slow")
final class SingleLossTest {
    private static final long SEED = TestOptions.seed();
    private static final int MAX_FAULTS = TestOptions.size(Boolean.getBoolean("tailrace.test.all") ? 20 : 3, 1_000);

    @TempDir
    Path directory;

    @Test
    void noRecordIsLostWhileACopyExists() throws Exception {
        Method run = new RewritingLoader(
                        List.of(Scenario.class, Scenario.Kind.class, Mistake.class, Report.class),
                        List.of(Probes.class))
                .loadClass(SingleLoss.class.getName())
                .getMethod("run", long.class, int.class, Path.class);
        Integer only = Integer.getInteger("tailrace.fault");
        Report first = run(run, only == null ? 0 : only);
        assertThat(first.violations()).as(() -> String.join("\n", first.log())).isEmpty();

        int count = only == null ? first.counts().get(SingleLoss.FAULTS).intValue() : 0;
        List<Integer> faults = new ArrayList<>(IntStream.range(1, count).boxed().toList());
        Collections.shuffle(faults, new Random(SEED));
        List<String> violations = new ArrayList<>();
        for (int fault : faults.subList(0, Math.min(MAX_FAULTS, faults.size()))) {
            run(run, fault).violations().stream().limit(1).forEach(it -> violations.add("fault " + fault + ", " + it));
        }
        assertThat(violations).as("of %d faults with seed %d", count, SEED).isEmpty();
    }

    private Report run(Method run, int fault) throws Exception {
        return (Report) run.invoke(null, SEED, fault, Files.createTempDirectory(directory, "simulation"));
    }
}
