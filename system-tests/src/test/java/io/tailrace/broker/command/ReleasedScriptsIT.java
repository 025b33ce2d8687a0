// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts that were written for earlier releases work: commands, HTTP routes and server-sent events. Each release adds one, which then stays as it is. */
@DisabledOnOs(OS.WINDOWS)
@Tag("cluster")
final class ReleasedScriptsIT {

    private static final Path SCRIPTS = Path.of("src", "test", "resources", "released");
    private static final long PATIENCE_S = 180;

    @TempDir
    static Path dir;

    private static BrokerFixture node;

    @BeforeAll
    static void start() throws Exception {
        node = BrokerFixture.start(dir.resolve("data"));
        String command = NodeJvm.tailrace(NodeJvm.SMALL).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        Path launcher = Files.writeString(dir.resolve("tailrace"), "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "second"})
    void scriptsOfEarlierReleasesWork(String release) throws Exception {
        Path output = dir.resolve(release + ".output");
        ProcessBuilder script = new ProcessBuilder(
                        "sh", SCRIPTS.resolve(release + ".sh").toAbsolutePath().toString())
                .directory(Files.createDirectory(dir.resolve(release)).toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        script.environment()
                .putAll(Map.of(
                        "PATH",
                        dir + ":" + System.getenv("PATH"),
                        "TAILRACE_SERVER",
                        node.address(),
                        "HTTP",
                        "http://localhost:" + node.httpPort()));
        Process running = script.start();
        boolean ended = running.waitFor(PATIENCE_S, TimeUnit.SECONDS);
        running.descendants().forEach(ProcessHandle::destroyForcibly);
        running.destroyForcibly();
        assertThat(ended).as(Files.readString(output)).isTrue();
        assertThat(running.exitValue()).as(Files.readString(output)).isZero();
    }
}
