// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The dump tool reads a log that is being written to as far as its batches go. */
class DumpedLogsTest {

    private static final int BATCH = 100;

    @TempDir
    private Path dir;

    private String sealed;
    private String active;

    @BeforeEach
    void twoLogs() throws IOException {
        sealed = log("0.log", 2, 0);
        active = log("2.log", 3, 4096);
    }

    private String log(String name, int batches, int zeros) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(batches * BATCH + zeros);
        for (int i = 0; i < batches; i++) {
            bytes.putLong(i * BATCH, i).putInt(i * BATCH + 8, BATCH - 12);
        }
        return Files.write(dir.resolve(name), bytes.array()).toString();
    }

    @Test
    void anIdleLogIsReadWithUnchangedArguments() {
        List<String> words = List.of("--files", sealed, "--print-data-log");
        assertThat(DumpedLogs.runs(words)).containsExactly(words);
    }

    @Test
    void theZerosOfALogThatIsWrittenToAreLeftOut() {
        assertThat(DumpedLogs.runs(List.of("--files=" + active, "--print-data-log")))
                .containsExactly(List.of("--print-data-log", "--files", active, "--max-bytes", "300"));
    }

    @Test
    void eachOfSeveralFilesHasItsOwnEnd() {
        assertThat(DumpedLogs.runs(List.of("--files", sealed + "," + active, "--max-bytes", "250")))
                .containsExactly(
                        List.of("--files", sealed, "--max-bytes", "250"),
                        List.of("--files", active, "--max-bytes", "250"));
        assertThat(DumpedLogs.runs(List.of("--max-bytes", "5000", "--files", sealed + "," + active)))
                .containsExactly(
                        List.of("--files", sealed, "--max-bytes", "5000"),
                        List.of("--files", active, "--max-bytes", "300"));
    }

    @Test
    void theToolGetsRefusedArgumentsUnchanged() {
        for (List<String> words : List.of(
                List.of("--files"),
                List.of("--files", active, "--max-bytes", "all"),
                List.of("--files", dir.resolve("none.log").toString()),
                List.<String>of())) {
            assertThat(DumpedLogs.runs(words)).containsExactly(words);
        }
    }
}
