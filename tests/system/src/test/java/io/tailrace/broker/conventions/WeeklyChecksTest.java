// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.conventions.Sources.Source;
import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import io.tailrace.support.gate.ClassTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** No long run may depend on somebody who remembers it. */
@Tag("slow")
final class WeeklyChecksTest {

    private static final Path SCRIPT = Golden.REPOSITORY.resolve(".ci/weekly");
    private static final Path WORKFLOW = Golden.REPOSITORY.resolve(".github/workflows/weekly.yml");
    private static final List<Source> TESTS = Sources.all().stream()
            .filter(it -> it.isJava() && it.path().contains("/src/test/"))
            .toList();

    @Test
    void noTestHasAPropertyOfItsOwnForSizeSeedsOrRelease() {
        assertThat(
                        classesWith(
                                "(get(Property|Boolean|Integer|Long)\\(|named = )\\s*\"tailrace[\\w.]*\\.(full|seeds?|earlier)\""))
                .as("classes that should use TestOptions")
                .isEmpty();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void theWorkflowRunsEachClassThatTakesAnOption() throws Exception {
        // bin/chaos sets the options of these two.
        List<String> run = new ArrayList<>(List.of("EverythingOptions", "SickOptions"));
        for (String job : matches(WORKFLOW, "\\.ci/weekly ((full|seeds|earlier)[ 0-9/]*)")) {
            Command.of("sh", "-c", "\"$0\" list " + job, SCRIPT.toString())
                    .run()
                    .assertSuccess()
                    .lines()
                    .forEach(run::add);
        }

        assertThat(classesWith("support\\.TestOptions"))
                .as("a suite must read its options itself, and not in a helper")
                .isNotEmpty()
                .isSubsetOf(run);
        assertThat(classesWith("").stream().filter(run::contains))
                .as("bin/test finds a suite by its simple name")
                .doesNotHaveDuplicates();
    }

    @Test
    void theWorkflowRunsEachCheck() throws IOException {
        List<String> checks = matches(SCRIPT, "(?m)^  (?!list)([a-z-]+)\\)");

        assertThat(matches(WORKFLOW, "\\.ci/weekly ([a-z-]+)")).hasSameElementsAs(checks);
        assertThat(matches(Golden.REPOSITORY.resolve(".ci/skips.txt"), "(?m)^\\w.*: ([a-z-]+)$"))
                .isNotEmpty()
                .isSubsetOf(checks);
        assertThat(matches(Golden.REPOSITORY.resolve(ClassTable.FILE), "(?m)^\\w.* (?!always$)([a-z-]+)$"))
                .isNotEmpty()
                .isSubsetOf(checks);
    }

    private static List<String> classesWith(String regex) {
        Pattern pattern = Pattern.compile(regex);
        return TESTS.stream()
                .filter(it -> pattern.matcher(String.join("\n", it.lines())).find())
                .map(it -> it.path().replaceAll(".*/|\\.java$", ""))
                .toList();
    }

    private static List<String> matches(Path file, String regex) throws IOException {
        return Pattern.compile(regex)
                .matcher(Files.readString(file))
                .results()
                .map(it -> it.group(1))
                .toList();
    }
}
