// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.conventions.Sources.Source;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A plain build compiles only some of the system tests, so a quick test among the others would never run there. */
final class SmokeListTest {

    private static final List<Source> NOT_SLOW = Sources.in("tests/system/src/test/java").stream()
            .filter(source -> !source.lines().contains("@Tag(\"slow\")"))
            .toList();

    @Test
    void thePomListsEachQuickSmokeTest() throws IOException {
        String pom = Files.readString(Golden.REPOSITORY.resolve("tests/system/pom.xml"));
        List<String> includes = NOT_SLOW.stream()
                .filter(source -> source.path().endsWith("IT.java"))
                .filter(source -> source.lines().stream().anyMatch(line -> line.contains("@Tag(\"smoke\")")))
                .map(source -> source.path().replaceFirst(".*/", "<include>**/") + "</include>")
                .toList();

        assertThat(includes)
                .as("the profile smoke of tests/system")
                .isNotEmpty()
                .allMatch(pom::contains);
    }

    @Test
    void noSimulationIsAQuickTest() {
        assertThat(NOT_SLOW)
                .filteredOn(source -> source.path().matches(".*/simulation/.*Test[.]java"))
                .filteredOn(source -> !source.lines().contains("@Tag(\"cluster\")"))
                .extracting(Source::path)
                .isEmpty();
    }
}
