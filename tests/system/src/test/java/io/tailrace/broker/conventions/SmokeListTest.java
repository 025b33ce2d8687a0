// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A plain build compiles only the integration tests that the pom lists, so an unlisted smoke test would never run there. */
final class SmokeListTest {

    @Test
    void thePomListsEachSmokeTest() throws IOException {
        String pom = Files.readString(Golden.REPOSITORY.resolve("tests/system/pom.xml"));
        List<String> includes = Sources.all().stream()
                .filter(source -> source.isIn("tests/system/") && source.path().endsWith("IT.java"))
                .filter(source -> source.lines().stream().anyMatch(line -> line.contains("@Tag(\"smoke\")")))
                .map(source -> source.path().replaceFirst(".*/", "<include>**/") + "</include>")
                .toList();

        assertThat(includes)
                .as("the profile smoke of tests/system")
                .isNotEmpty()
                .allMatch(pom::contains);
    }
}
