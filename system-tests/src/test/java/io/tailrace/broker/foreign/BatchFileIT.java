// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code tailrace.bat} says where no Java will do, with the interpreter of wine. */
@Tag("foreign-clients")
class BatchFileIT {

    @TempDir
    private Path dir;

    @Test
    void aMissingOrOldJavaIsNamed() throws Exception {
        ForeignTools.require(dir, "wine", "--version");
        Path old = Files.createDirectories(dir.resolve("jdk 17/bin"));
        Files.createFile(old.resolve("java.exe"));
        Files.writeString(dir.resolve("jdk 17/release"), "JAVA_VERSION=\"17.0.2\"\r\n");
        try {
            assertThat(type(Map.of("JAVA_HOME", "Z:" + dir.resolve("jdk 17"))))
                    .contains("needs Java 21 or newer; ", "java.exe is 17.0.2. Install a newer one, or set JAVA_HOME.");
            assertThat(type(Map.of("JAVA_HOME", "C:\\gone")))
                    .contains("there is no C:\\gone\\bin\\java.exe. Install one");
            assertThat(type(Map.of())).contains("there is no java.exe. Install one, or set JAVA_HOME.");
        } finally {
            wine("wineserver", Map.of(), "--kill", "--wait");
        }
    }

    private String type(Map<String, String> environment) throws IOException, InterruptedException {
        Process done = wine("wine", environment, "cmd", "/c", "bin\\windows\\tailrace.bat", "topics");
        assertThat(done.exitValue()).isOne();
        return Files.readString(dir.resolve("printed"), StandardCharsets.UTF_8);
    }

    private Process wine(String program, Map<String, String> environment, String... words)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                Stream.concat(Stream.of(program), Stream.of(words)).toList());
        builder.environment().remove("JAVA_HOME");
        builder.environment().remove("DISPLAY");
        builder.environment().putAll(environment);
        builder.environment()
                .putAll(Map.of(
                        // It has links to folders of the user's home.
                        "HOME",
                        dir.toString(),
                        "WINEPREFIX",
                        dir.resolve("wine").toString(),
                        "WINEDEBUG",
                        "-all",
                        // Neither .NET nor a browser, nor entries in menus.
                        "WINEDLLOVERRIDES",
                        "mscoree,mshtml,winemenubuilder.exe="));
        Process process = builder.directory(Golden.REPOSITORY.toFile())
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("printed").toFile())
                .start();
        assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
        return process;
    }
}
