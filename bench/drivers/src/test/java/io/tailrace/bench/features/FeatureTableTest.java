// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

final class FeatureTableTest {

    private static final Outcome BASELINE = new Outcome.Measured(Usage.NONE, Usage.NONE, new Usage(2, 1, 1, 0, 0));

    private static FeatureTable.Line line(String name, Outcome own, Outcome baseline) {
        Job job = Job.of("a peer", trial -> {});
        return new FeatureTable.Line(new Features.Feature(name, 1_000, job, job), 1_000, own, 2_000, baseline);
    }

    private static Outcome taking(double seconds) {
        return new Outcome.Measured(
                new Usage(1, 0, 1, 200, 50), new Usage(2, 0.1, 1.1, 220, 50), new Usage(1 + seconds, 3, 2, 400, 90));
    }

    @Test
    void ratiosAndGrowthLeaveOutTheFixedCosts() {
        assertThat(line("a", taking(3), BASELINE).markdown())
                .isEqualTo(
                        "| `a` | 1,000 | 3.00 | 3.000 | 1.00 | 3.00 | 1.00 | 400 | 90 | 20.0 | 12.0 | a peer | 1.000 | 4.00 |");
    }

    @Test
    void failuresComeFirstAndRowsWithoutARatioSayWhy() {
        String table = FeatureTable.markdown(List.of(
                line("alone", taking(9), new Outcome.NotRun("kcat")),
                line("fast", taking(0.5), BASELINE),
                line("quick", taking(0), BASELINE),
                line("wrong", new Outcome.Failed(), BASELINE),
                line("slow", taking(5), BASELINE)));

        assertThat(table)
                .containsSubsequence(
                        "`wrong` | 1,000 | failed | – |",
                        "`slow` | 1,000 | 5.00 |",
                        "`fast` | 1,000 | 0.500 |",
                        "`alone` | 1,000 | not run: needs kcat | 9.000 |",
                        "`quick` | 1,000 | below the noise |");
    }

    @Test
    void aWordSelectsARowAFeatureOrAnInterface() {
        assertThat(Features.select(List.of("requests", "get.http")))
                .extracting(Features.Feature::name)
                .containsExactly("get.http", "requests.java", "requests.page");
        assertThat(Features.select(List.of("page"))).allMatch(it -> it.name().endsWith(".page"));
        assertThatIllegalArgumentException().isThrownBy(() -> Features.select(List.of("pag")));
    }
}
