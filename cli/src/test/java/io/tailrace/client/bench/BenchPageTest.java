// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BenchPageTest {

    @Test
    void hasWordsForTheMeasuresThatPeopleAskFor() {
        Comparison comparison = new Comparison(List.of(
                new Target("Tailrace", "localhost:1", List.of(), Optional.empty()),
                new Target("Apache Kafka", "localhost:2", List.of(), Optional.empty())));
        for (int target : new int[] {0, 1, 0}) {
            comparison.add(
                    target,
                    List.of(
                            new Measure("groups.join", 7, "ms"),
                            new Measure("produce.1k.records_per_s", 100_000 / (target + 1), "rec/s"),
                            new Measure("produce.1k.cpu_s_per_mrec", 3, "s/Mrec")));
        }
        assertThat(BenchPage.markdown(comparison, Map.of("machine", "a | b")).lines())
                .contains(
                        "# Tailrace beside Apache Kafka",
                        "| machine | a \\| b |",
                        "| | Tailrace | Apache Kafka | ratio |",
                        "| produce 1 KB, neither syncs: records a second | 100,000 (100,000 to 100,000) | 50,000 | 2.00 |",
                        "| `groups.join`, ms | 7.00 (7.00 to 7.00) | 7.00 | 1.00 |")
                .noneMatch(line -> line.contains("mrec"));
    }

    /** A renamed measure must be renamed on the page too. */
    @Test
    void namesEveryWorkloadOfThePage() {
        assertThat(Suite.of(Suite.page(), 1)).extracting(Workload::name).hasSize(8);
    }
}
