// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeJvm;
import io.tailrace.support.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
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
    private static final long TIMEOUT_S = 180;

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
        Command.of("sh", SCRIPTS.resolve(release + ".sh").toAbsolutePath().toString())
                .in(Files.createDirectory(dir.resolve(release)))
                .env("PATH", dir + ":" + System.getenv("PATH"))
                .env("TAILRACE_SERVER", node.address())
                .env("HTTP", "http://localhost:" + node.httpPort())
                .timeout(Duration.ofSeconds(TIMEOUT_S))
                .run()
                .assertSuccess();
    }
}
