// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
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
        assertThat(BenchPage.markdown(comparison, "bin/tailrace bench", Map.of("machine", "a | b"))
                        .lines())
                .contains(
                        "# Tailrace beside Apache Kafka",
                        "| machine | a \\| b |",
                        "| | Tailrace | Apache Kafka | ratio |",
                        "| produce 1 KB, neither syncs: records a second | 100,000 (100,000 to 100,000) | 50,000 | 2.00 |",
                        "| `groups.join`, ms | 7.00 (7.00 to 7.00) | 7.00 | 1.00 |")
                .noneMatch(line -> line.contains("mrec"));
    }

    @Test
    void givesEachPairedWorkloadATableBelowItsCommand() {
        Comparison comparison = new Comparison(Stream.of("new", "old", "Kafka")
                .map(name -> new Target(name, "localhost:1", List.of(), Optional.empty()))
                .toList());
        for (int round = 1; round <= 6; round++) {
            for (int target = 0; target < 3; target++) {
                comparison.add(target, List.of(new Measure("bulk.cpu_without_jit", round << target, "us")));
            }
        }
        assertThat(BenchPage.markdown(comparison, "bin/tailrace bench --only bulk", Map.of()))
                .endsWith(
                        """
                        ## bulk

                            bin/tailrace bench --only bulk

                        | | new | old | Kafka | ratio to old | ratio to Kafka |
                        |---|---|---|---|---|---|
                        | CPU for a record, without JIT, µs | 3.50 (1.00 to 6.00) | 7.00 (2.00 to 12.0) \
                        | 14.0 (4.00 to 24.0) | 0.50 (0.50 to 0.50) | 0.25 (0.25 to 0.25) |
                        """);
    }

    @Test
    void dividesAnUnsyncedTailraceByThePeersToo() {
        Comparison comparison = new Comparison(Stream.of("Tailrace", "unsynced", "Kafka")
                .map(name -> new Target(
                        name,
                        "localhost:1",
                        List.of(),
                        Optional.empty(),
                        Map.of(),
                        List.of(),
                        name.equals("unsynced"),
                        List.of()))
                .toList());
        for (int target = 0; target < 3; target++) {
            comparison.add(target, List.of(new Measure("quiet.ack.p50", new int[] {6, 2, 4}[target], "ms")));
        }
        assertThat(BenchPage.markdown(comparison, "bin/tailrace bench", Map.of())
                        .lines())
                .contains(
                        "| | Tailrace | unsynced | Kafka | ratio to unsynced | ratio to Kafka | ratio of unsynced to Kafka |",
                        "| acknowledgement: p50, ms | 6.00 | 2.00 | 4.00 | 3.00 | 1.50 | 0.50 |");
    }

    @Test
    void knowsEveryReleasedWorkloadAndRunsThemOnRunningBrokers() {
        String released = "start killed restart 1k 100b sync stock.1k stock.100b latency unsynced.latency scatter"
                + " transactions shares partitions groups.classic groups.consumer groups.members groups.many clients"
                + " replicated.produce replicated.latency replicated.partitions memory";
        assertThat(Suite.forRunningBrokers()).containsExactly(released.split(" "));
        assertThat(Suite.names()).containsAll(Suite.forOwnBrokers());
    }
}
