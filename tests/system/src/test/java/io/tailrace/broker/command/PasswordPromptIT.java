// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeJvm;
import io.tailrace.support.Command;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs a command on a pseudo-terminal, which {@code script} of util-linux provides. */
@EnabledOnOs(OS.LINUX)
@Tag("cluster")
final class PasswordPromptIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(180);

    @Test
    void aLoginWithoutAPasswordAsksForItWithoutEcho(@TempDir Path dir) throws Exception {
        List<String> words = new ArrayList<>(NodeJvm.tailrace(NodeJvm.SMALL));
        words.add(1, "-Dtailrace.terminal=true"); // as the launcher does on a terminal
        words.addAll(List.of("profiles", "set", "prod", "--login", "alice"));
        Path screen = dir.resolve("screen");
        Path config = dir.resolve("config");
        Process terminal = Command.of(
                        "script", "-qec", words.stream().collect(Collectors.joining("' '", "'", "'")), "/dev/null")
                .env("XDG_CONFIG_HOME", config.toString())
                .unset("TAILRACE_PASSWORD")
                .start(screen);
        try (OutputStream keyboard = terminal.getOutputStream()) {
            await().atMost(TIMEOUT)
                    .until(() -> Files.readString(screen).contains("Password for alice: ") || !terminal.isAlive());
            assertThat(screen).content().contains("Password for alice: ");
            keyboard.write("open sesame\n".getBytes(UTF_8));
            keyboard.flush();
            assertThat(terminal.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } finally {
            terminal.descendants().forEach(ProcessHandle::destroyForcibly);
            terminal.destroyForcibly();
        }

        assertThat(terminal.exitValue()).as(Files.readString(screen)).isZero();
        assertThat(screen).content().doesNotContain("sesame");
        try (Stream<Path> files = Files.walk(config)) {
            assertThat(files.filter(file -> file.getFileName().toString().startsWith("prod")))
                    .singleElement()
                    .satisfies(profile -> assertThat(profile).content().contains("open sesame"));
        }
    }
}
