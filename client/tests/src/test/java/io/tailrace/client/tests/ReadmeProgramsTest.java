// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testing.InMemoryBroker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first program of each library's README compiles, ends, and prints the documented output. */
@Tag("cluster")
class ReadmeProgramsTest {

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"client", "client/reactor", "client/schemas"})
    void theFirstProgramPrintsTheDocumentedOutput(String module) throws Exception {
        try (InMemoryBroker broker = InMemoryBroker.start()) {
            String program = firstBlock(module, "java")
                    .replace("localhost:9092", broker.address())
                    .replace("http://localhost:8080", broker.web().toString());

            assertThat(run(program).lines())
                    .containsSubsequence(firstBlock(module, "text").split("\n"));
        }
    }

    @Test
    void theFirstTestOfTheKitPasses() throws Exception {
        String main =
                "public static void main(String[] args) { new BillingTest().billsAnOrderAlthoughTheLeaderMoves(); }";
        run(firstBlock("test-kit", "java").replace("@Test", main));
    }

    private static String firstBlock(String module, String language) throws Exception {
        Matcher block = Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$")
                .matcher(Files.readString(Path.of("..", "..", module, "README.md")));
        assertThat(block.find()).as("a block of %s in %s", language, module).isTrue();
        return block.group(1);
    }

    /** Runs a program that must succeed, and returns its output with its log lines. */
    private String run(String program) throws Exception {
        Path source = Files.writeString(dir.resolve("Program.java"), program);
        Path output = dir.resolve("output");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        source.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean hasEnded = process.waitFor(3, TimeUnit.MINUTES);
            String printed = Files.readString(output);
            assertThat(hasEnded && process.exitValue() == 0).as(printed).isTrue();
            return printed;
        } finally {
            process.destroyForcibly();
        }
    }
}
