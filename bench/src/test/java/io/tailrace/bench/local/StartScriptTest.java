// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(OS.WINDOWS)
@Tag("cluster")
class StartScriptTest {

    @TempDir
    private Path dir;

    private long run(boolean keep) throws Exception {
        Path folder = Files.createDirectories(dir.resolve("it's here"));
        Files.createDirectories(folder.resolve("formatted"));
        List<String> command = List.of("sh", "-c", "echo \"$TAILRACE_LOG_DIRS\" >> data/lines; cat data/lines");
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", StartScript.of(folder, "cp -R formatted data", command));
        shell.environment().put("TAILRACE_LOG_DIRS", "elsewhere");
        if (keep) {
            shell.environment().put("KEEP", "1");
        }
        Process started = shell.start();
        long pid = Long.parseLong(new String(started.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
        ProcessHandle.of(pid).ifPresent(broker -> broker.onExit().join());
        return Files.readAllLines(folder.resolve("log")).stream()
                .filter(String::isEmpty)
                .count();
    }

    @Test
    void startsOnAnEmptyDiskOrOnThatOfTheLastStart() throws Exception {
        assertThat(run(false)).isEqualTo(1);
        assertThat(run(true)).isEqualTo(2);
        assertThat(run(false)).isEqualTo(1);
    }
}
