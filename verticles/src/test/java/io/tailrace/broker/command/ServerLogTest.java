// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ServerLogTest {

    @TempDir
    Path root;

    @ParameterizedTest
    @ValueSource(strings = {"logs", "Program Files (x86)", "100%done"})
    void keepsTheNewestLinesInABoundedNumberOfFiles(String name) throws IOException {
        Path dir = root.resolve(name);
        ByteArrayOutputStream console = new ByteArrayOutputStream();
        PrintStream out = new ServerLog(dir, 100).stream(console);

        for (int i = 0; i < 500; i++) {
            out.print("line " + i + "\n");
        }

        List<String> kept = new ArrayList<>();
        for (int i = ServerLog.OLDER_FILES; i >= 0; i--) {
            kept.addAll(Files.readAllLines(dir.resolve(i == 0 ? "server.log" : "server.log." + i)));
        }
        List<String> all = console.toString(UTF_8).lines().toList();
        assertThat(all).hasSize(500);
        assertThat(kept).hasSizeBetween(90, 130).isEqualTo(all.subList(500 - kept.size(), 500));
        assertThat(dir.toFile().list()).hasSize(ServerLog.OLDER_FILES + 1);
    }

    @Test
    void continuesInANewFileAfterAnotherProgramHasRotatedIt() throws IOException {
        PrintStream out = new ServerLog(root, 100).stream(new ByteArrayOutputStream());
        out.print("before");
        Files.move(root.resolve("server.log"), root.resolve("moved"));
        out.print("after");

        assertThat(root.resolve("server.log")).hasContent("after");
    }

    @Test
    void namesAFileThatCannotBeWritten() throws IOException {
        Path file = Files.createFile(root.resolve("file"));

        assertThatThrownBy(() -> new ServerLog(file, 100)).hasMessageContaining("server.log");
    }
}
