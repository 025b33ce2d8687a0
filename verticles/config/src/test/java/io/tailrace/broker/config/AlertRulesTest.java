// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The alerts of {@code conf/prometheus-alerts.yml}. */
class AlertRulesTest {

    private static final Path RULES = Golden.REPOSITORY.resolve("conf/prometheus-alerts.yml");
    private static final String CASES = "prometheus-alerts-test.yml";

    @Test
    void theRulesFireAsTheirCasesExpect(@TempDir Path dir) throws Exception {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                        .anyMatch(folder -> Files.isExecutable(Path.of(folder, "promtool"))),
                "promtool is not installed: PATH=$PATH:$(tests/support/find-promtool)");
        Files.copy(RULES, dir.resolve("prometheus-alerts.yml"));
        try (InputStream cases = AlertRulesTest.class.getResourceAsStream("/" + CASES)) {
            Files.copy(cases, dir.resolve(CASES));
        }

        assertThat(Command.of("promtool", "test", "rules", CASES).in(dir).run().assertSuccess())
                .contains("SUCCESS");
    }

    @Test
    void everyAggregationKeepsTheLabelsOfTheCluster() throws IOException {
        Pattern aggregation = Pattern.compile("\\b(sum|min|max|avg|count|group)( by)? ?\\([^)]*\\)");

        assertThat(aggregation.matcher(Files.readString(RULES)).results().map(MatchResult::group))
                .isNotEmpty()
                .allSatisfy(it -> assertThat(it).contains(" by (", "namespace, tailrace_cluster"));
    }
}
