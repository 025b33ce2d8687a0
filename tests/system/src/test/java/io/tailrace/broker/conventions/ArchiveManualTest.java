// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class ArchiveManualTest {

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    @Test
    void theArchiveHasTheReadmeAndEachPageThatTheManualsIndexLinks() throws IOException {
        String descriptor = Files.readString(Golden.REPOSITORY.resolve("packaging/archive.xml"));
        String fromTheTop = String.join("", find("(?s)<directory>\\.\\.</directory>(.*?)</fileSet>", descriptor));
        List<PathMatcher> packed = find("<include>(.*?)</include>", fromTheTop).stream()
                .map(glob -> FileSystems.getDefault().getPathMatcher("glob:" + glob))
                .toList();
        String index = Files.readString(Golden.REPOSITORY.resolve("docs/README.md"));

        assertThat(find("]\\(([^):#]+\\.md)", index))
                .map(link -> Path.of("docs").resolve(link).normalize())
                .contains(Path.of("README.md"), Path.of("docs/operations/install.md"))
                .allMatch(page -> packed.stream().anyMatch(glob -> glob.matches(page)));
    }
}
