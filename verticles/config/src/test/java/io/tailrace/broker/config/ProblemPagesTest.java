// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProblemPagesTest {

    @Test
    void theManualHasASectionWithTheSeverityOfEachProblem() throws IOException {
        String page = Files.readString(Golden.REPOSITORY.resolve("docs/operations/problems.md"));
        assertThat(Pattern.compile("## (\\S+)\\s+(\\w+)\\.")
                        .matcher(page)
                        .results()
                        .map(it -> it.group(1) + " " + it.group(2).toLowerCase(Locale.ROOT)))
                .containsExactlyElementsOf(Stream.of(ProblemCode.values())
                        .map(it -> it.code() + " " + it.severity().label())
                        .toList());
    }
}
