// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The jars of other projects that the archive, the Debian package and the image contain. */
final class ShippedJarsIT {

    private static final Path BUILT = Golden.REPOSITORY.resolve("verticles/target");

    @ParameterizedTest
    @ValueSource(strings = {"lib", "kafka-tools", "ecosystem"})
    void eachJarHasItsLicenceInsideOrInTheNotice(String folder) throws IOException {
        List<String> listed = inNotice("\\S+-(?=\\*)");
        for (String name : names(BUILT.resolve(folder))) {
            if (name.endsWith(".jar")
                    && !name.startsWith("tailrace-")
                    && listed.stream().noneMatch(name::startsWith)) {
                try (ZipFile jar =
                        new ZipFile(BUILT.resolve(folder).resolve(name).toFile())) {
                    assertThat(jar.stream().anyMatch(entry -> entry.getName().matches("(META-INF/)?LICENSE[^/]*")))
                            .as("%s has no licence text; add it to NOTICE and packaging/licenses", name)
                            .isTrue();
                }
            }
        }
    }

    @Test
    void theNoticeNamesExactlyTheShippedTexts() throws IOException {
        assertThat(inNotice("\\S+\\.txt")).hasSameElementsAs(names(Golden.REPOSITORY.resolve("packaging/licenses")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"x86_64", "aarch_64"})
    void epollAndBoringSslAreShippedFor(String processor) throws IOException {
        assertThat(names(BUILT.resolve("lib")))
                .anyMatch(name -> name.matches("netty-transport-native-epoll-.*-linux-" + processor + "\\.jar"))
                .anyMatch(name -> name.matches("netty-tcnative-boringssl-static-.*-linux-" + processor + "\\.jar"));
    }

    private static List<String> inNotice(String regex) throws IOException {
        String notice = Files.readString(Golden.REPOSITORY.resolve("NOTICE"));
        return Pattern.compile(regex)
                .matcher(notice)
                .results()
                .map(MatchResult::group)
                .toList();
    }

    private static List<String> names(Path folder) throws IOException {
        assumeTrue(Files.isDirectory(folder), folder + " is not built");
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }
}
