// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A start during a build waits and names the building process. A stale lock of a closed terminal blocks nothing. */
class BuildLockTest {

    @TempDir
    private Path home;

    private Path lock;

    @BeforeEach
    void buildIsFresh() throws IOException {
        Path built = Files.createDirectories(home.resolve("verticles/target"));
        Files.createFile(home.resolve("pom.xml"));
        Files.createFile(built.resolve("tailrace.jar"));
        lock = Files.createDirectory(built.resolve("building"));
    }

    @Test
    void aBuilderThatIsGoneIsNotWaitedFor() throws Exception {
        Process gone = new ProcessBuilder("true").start();
        gone.waitFor();
        Files.writeString(lock.resolve("pids"), gone.pid() + "\n");
        Process start = start();
        assertThat(start.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(start.exitValue()).isZero();
        assertThat(start.errorReader(StandardCharsets.UTF_8).readLine()).isNull();
        assertThat(lock).doesNotExist();
    }

    @Test
    void aBuilderThatWorksIsNamedAndWaitedFor() throws Exception {
        long pid = ProcessHandle.current().pid();
        Files.writeString(lock.resolve("pids"), pid + "\n");
        Process start = start();
        assertThat(start.errorReader(StandardCharsets.UTF_8).readLine())
                .isEqualTo("Process " + pid + " is building Tailrace; waiting for it …");
        assertThat(start.isAlive()).isTrue();
        Files.delete(lock.resolve("pids"));
        Files.delete(lock);
        assertThat(start.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(start.exitValue()).isZero();
    }

    @Test
    void aBuildThatLeavesTheJarUnchangedIsNotRepeated() throws Exception {
        Files.delete(lock);
        Path jar = home.resolve("verticles/target/tailrace.jar");
        Files.setLastModifiedTime(jar, FileTime.fromMillis(0));
        Files.createSymbolicLink(Files.createDirectory(home.resolve("tools")).resolve("mvn"), Path.of("/usr/bin/true"));

        assertThat(start().errorReader(StandardCharsets.UTF_8).lines())
                .singleElement(STRING)
                .startsWith("Building Tailrace");
        assertThat(start().errorReader(StandardCharsets.UTF_8).lines()).isEmpty();
    }

    /** Starts the steps that the launcher takes before it runs a broker. */
    private Process start() throws IOException {
        String script = "set -eu; home=$1 built=$1/verticles/target jar=$1/verticles/target/tailrace.jar java_home=;"
                + " PATH=$1/tools:$PATH; . \"$2\"; build_once";
        return new ProcessBuilder(
                        "sh",
                        "-c",
                        script,
                        "sh",
                        home.toString(),
                        Golden.REPOSITORY.resolve("bin/build").toString())
                .start();
    }
}
