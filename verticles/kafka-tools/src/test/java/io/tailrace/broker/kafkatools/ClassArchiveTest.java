// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The launcher uses a class archive only with the jar and the Java that made it. The JVM would ignore any other, and each start would stay
 * slow. A fake Java prints its flags, and creates an archive on request.
 */
class ClassArchiveTest {

    private static final String JAVA =
            """
            #!/bin/sh
            for word; do
              case $word in
                -XX:AOTCacheOutput=*)
                  : > "${word#*=}"
                  [ ! -e "$JAVA_HOME/slow" ] || exec sleep 600
                  exit
                  ;;
              esac
            done
            echo "$@"
            """;

    @TempDir
    private Path dir;

    private Path home;
    private Path jar;

    @BeforeEach
    void install() throws IOException {
        home = Files.createDirectories(dir.resolve("my apps/tailrace"));
        Path launcher = Files.createDirectory(home.resolve("bin")).resolve("tailrace");
        Files.copy(Golden.REPOSITORY.resolve("bin/tailrace"), launcher);
        jar = Files.createFile(home.resolve("tailrace.jar"));
        Path java = Files.writeString(
                Files.createDirectories(dir.resolve("java/bin")).resolve("java"), JAVA);
        assertThat(java.toFile().setExecutable(true)).isTrue();
        installJava("25.0.1");
    }

    @Test
    void aNewVersionUnpackedOverAnOldOneHasAnArchiveOfItsOwn() throws Exception {
        assertThat(archive()).isEmpty();
        await().atMost(Duration.ofMinutes(1)).until(() -> !archive().isEmpty());
        // Built before the old one was used for the first time.
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().minus(Duration.ofDays(1))));
        assertThat(archive()).isEmpty();
        await().atMost(Duration.ofMinutes(1)).until(() -> !archive().isEmpty());
    }

    @Test
    void aNewJavaHasAnArchiveOfItsOwnInThePlaceOfTheOldOne() throws Exception {
        await().atMost(Duration.ofMinutes(1)).until(() -> !archive().isEmpty());
        Path old = Path.of(archive());
        assertThat(old).exists();
        installJava("25.0.2");
        assertThat(archive()).isEmpty();
        await().atMost(Duration.ofMinutes(1)).until(() -> !archive().isEmpty());
        assertThat(old).doesNotExist();
    }

    @Test
    void anInterruptedOneLeavesNothingThatHoldsUpTheNext() throws Exception {
        Path slow = Files.createFile(dir.resolve("java/slow"));
        Process preparing = launcher("warm-up").start();
        await().atMost(Duration.ofMinutes(1)).until(() -> archives().size() == 2);
        preparing.destroy();
        assertThat(preparing.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(archives()).isEmpty();
        Files.delete(slow);
        assertThat(launcher("warm-up").start().waitFor()).isZero();
        assertThat(archive()).isNotEmpty();
    }

    /** Those that are being made, too, and their locks. */
    private List<String> archives() {
        return Stream.of(Objects.requireNonNull(home.toFile().list()))
                .filter(name -> name.contains(".aot"))
                .toList();
    }

    private ProcessBuilder launcher(String command) {
        ProcessBuilder builder = new ProcessBuilder(home.resolve("bin/tailrace").toString(), command);
        builder.environment().put("JAVA_HOME", dir.resolve("java").toString());
        builder.environment().remove("CACHE_DIRECTORY");
        return builder.redirectErrorStream(true);
    }

    private void installJava(String version) throws IOException {
        Files.writeString(dir.resolve("java/release"), "JAVA_VERSION=\"" + version + "\"\n");
    }

    /** The archive that a command takes, empty if there is none for it. It is made in the background then. */
    private String archive() throws IOException, InterruptedException {
        Process launcher = launcher("topics").start();
        String flags = new String(launcher.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(launcher.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(flags).contains("-jar " + jar + " topics");
        int from = flags.indexOf("-XX:AOTCache=");
        return from < 0 ? "" : flags.substring(flags.indexOf('=', from) + 1, flags.indexOf(".aot", from) + 4);
    }
}
