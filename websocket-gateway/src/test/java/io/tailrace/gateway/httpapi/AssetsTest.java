// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AssetsTest {

    /** The program reads its files from a jar, where folders cannot be listed. */
    @Test
    void everyFileOfTheConsoleIsServed() throws Exception {
        try (Stream<Path> files = Files.list(Path.of("console/src/main/web/console"))) {
            assertThat(Assets.load().paths())
                    .containsAll(
                            files.map(file -> "/console/" + file.getFileName()).toList());
        }
    }
}
