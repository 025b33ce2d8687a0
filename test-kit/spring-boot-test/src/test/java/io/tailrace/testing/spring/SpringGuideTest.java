// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The guide shows the files of the sample, which this module's integration tests run. */
final class SpringGuideTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pom.xml",
                "src/main/resources/application.properties",
                "src/main/java/org/example/BillingApplication.java",
                "src/test/java/org/example/BillingTest.java"
            })
    void theGuideShowsTheWholeFile(String name) throws IOException {
        String file = Files.readString(
                Golden.REPOSITORY.resolve("test-kit/samples/spring-boot").resolve(name));
        assertThat(Files.readString(Golden.REPOSITORY.resolve("docs/guides/spring-boot.md")))
                .contains(file.replaceFirst("(?s).*SPDX-License-Identifier[^\n]*\n", ""));
    }
}
