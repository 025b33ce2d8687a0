// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every tool has a script for each system; all scripts of a system are alike, and files. */
class ScriptFilesTest {

    private static final Path BIN = Golden.REPOSITORY.resolve("bin");

    @Test
    void everyToolHasItsScripts() throws IOException {
        assertThat(names(BIN, ".sh")).isEqualTo(KafkaTool.all().keySet());
        Set<String> onWindows = new HashSet<>(KafkaTool.all().keySet());
        onWindows.add("tailrace");
        assertThat(names(BIN.resolve("windows"), ".bat")).isEqualTo(onWindows);
    }

    @Test
    void scriptsAreAlikeAndNoLinks() throws IOException {
        Set<List<String>> shell = new HashSet<>();
        Set<List<String>> batch = new HashSet<>();
        for (String tool : KafkaTool.all().keySet()) {
            Path script = BIN.resolve(tool + ".sh");
            assertThat(script).isExecutable().satisfies(it -> assertThat(Files.isSymbolicLink(it))
                    .isFalse());
            shell.add(Files.readAllLines(script));
            batch.add(Files.readAllLines(BIN.resolve("windows").resolve(tool + ".bat")));
        }
        assertThat(shell).hasSize(1);
        assertThat(batch).containsExactly(List.of("@\"%~dp0tailrace.bat\" %~n0 %*"));
    }

    @Test
    void launchersOfBothSystemsWantTheSameJavaAndReadTheSameFlags() throws IOException {
        String shell = Files.readString(BIN.resolve("tailrace"));
        String batch = Files.readString(BIN.resolve("windows/tailrace.bat"));
        String lowest = first("lowest_java=(\\d+)", shell);
        assertThat(first("%version% lss (\\d+)", batch)).isEqualTo(lowest);
        assertThat(first("<java.release>(\\d+)<", Files.readString(Golden.REPOSITORY.resolve("pom.xml"))))
                .isEqualTo(lowest);
        for (String variable : List.of(
                "LOG_DIR", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "JAVA_DEBUG_OPTS", "JAVA_DEBUG_PORT")) {
            assertThat(shell).contains("${" + variable);
            assertThat(batch).contains("%" + variable);
        }
        for (String kind : List.of("command", "broker", "bench")) {
            assertThat(BIN.resolve("jvm").resolve(kind)).isRegularFile();
            assertThat(shell).containsPattern("kind='?" + kind);
            assertThat(batch).contains("\"kind=" + kind + "\"");
        }
    }

    private static String first(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(pattern).isTrue();
        return matcher.group(1);
    }

    private static Set<String> names(Path folder, String ending) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(ending))
                    .map(name -> name.substring(0, name.length() - ending.length()))
                    .collect(Collectors.toSet());
        }
    }
}
