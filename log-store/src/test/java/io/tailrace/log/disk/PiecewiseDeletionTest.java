// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.Disk.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class PiecewiseDeletionTest {

    private static final int PIECE = new RealDisk().pieceBytes();
    private static final int LARGE = 5 * PIECE + 17;

    private final Disk disk = new RealDisk();
    private final PiecewiseDeletion deletion = new PiecewiseDeletion(disk);

    @TempDir
    private Path folder;

    @Test
    void filesOfAllSizesAreDeletedAndThenTheirFolder() throws IOException {
        Path log = Files.createDirectory(folder.resolve("log"));
        Path large = file(log, "large", LARGE);
        Path small = file(log, "small", 10);
        Path empty = file(log, "empty", 0);

        deletion.delete(List.of(large, small, empty, log.resolve("never there"), log), () -> true);

        assertThat(log).doesNotExist();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aCancelledDeletionStopsWithinAFile() throws IOException {
        Path large = file(folder, "large", LARGE);
        Path next = file(folder, "next", 10);
        AtomicInteger asked = new AtomicInteger();

        deletion.delete(List.of(large, next), () -> asked.incrementAndGet() <= 2);

        Path left = folder.resolve(disk.list(folder).getFirst());
        assertThat(left.getFileName().toString()).startsWith("large.").endsWith(".tmp");
        assertThat(left).hasSize(LARGE - 2 * PIECE);
        assertThat(next).exists();
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void aReaderCanReadADeletedFileToItsEnd() throws IOException {
        Path large = file(folder, "large", LARGE);
        try (DiskFile reader = disk.open(large, OpenMode.READ)) {

            deletion.delete(List.of(large), () -> true);

            assertThat(large).doesNotExist();
            assertThat(reader.size()).isEqualTo(LARGE);
            assertThat(reader.read(ByteBuffer.allocate(LARGE), 0)).isEqualTo(LARGE);
        }
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void aBackupByHardLinkStaysWhole() throws IOException {
        Path large = file(folder, "large", LARGE);
        Path backup = Files.createLink(folder.resolve("backup"), large);

        deletion.delete(List.of(large), () -> true);

        assertThat(large).doesNotExist();
        assertThat(backup).hasSize(LARGE);
    }

    private static Path file(Path folder, String name, int bytes) throws IOException {
        return Files.write(folder.resolve(name), new byte[bytes]);
    }
}
