// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class ArchiveManualTest {

    private static final Pattern LINK = Pattern.compile("]\\(([^):#\\s]+)[#)]");

    @Test
    void theArchiveHasTheWholeManualAndNoDeadLink(@TempDir Path archive) throws Exception {
        Command.of(Command.jdkTool("java"), "-XX:TieredStopAtLevel=1", "packaging/Manual.java", ".", archive.toString())
                .in(Golden.REPOSITORY)
                .run()
                .assertSuccess();

        try (Stream<Path> files = Files.walk(archive)) {
            for (Path page :
                    files.filter(file -> file.toString().endsWith(".md")).toList()) {
                assertThat(links(page)).as("%s", page).allMatch(link -> Files.exists(page.resolveSibling(link)));
            }
        }
        assertThat(links(Golden.REPOSITORY.resolve("docs/README.md")))
                .filteredOn(link -> link.endsWith(".md"))
                .contains("operations/install.md")
                .isSubsetOf(links(archive.resolve("docs/README.md")));
        assertThat(List.of("README.md", "LICENSE", "NOTICE", "conf/tailrace.properties", "examples/java/src/main/java"))
                .allMatch(file -> Files.exists(archive.resolve(file)));
    }

    private static List<String> links(Path page) throws IOException {
        String prose = Files.readString(page).replaceAll("(?s)```.*?```|`[^`\\n]*`", "");
        return LINK.matcher(prose).results().map(link -> link.group(1)).toList();
    }
}
