// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.disk.SharedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SmallReadsTest {

    private static final int SMALL = SmallReads.MAX_READ_BYTES;

    private final SmallReads reads = new SmallReads();
    private final byte[] content = new byte[2 * SMALL];
    private SharedFile file;

    @BeforeEach
    void createFile(@TempDir Path folder) throws IOException {
        new Random(1).nextBytes(content);
        file = new SharedFile(new RealDisk().open(Files.write(folder.resolve("log"), content), Disk.OpenMode.READ));
    }

    @AfterEach
    void noReferenceToTheFileIsLeft() {
        FileChannel channel = file.file().channel().orElseThrow();
        assertThat(channel.isOpen()).isTrue();
        file.release();
        assertThat(channel.isOpen()).isFalse();
    }

    private LogRead.Records read(int position, int bytes) {
        return new LogRead.Records(List.of(new LogSlice.OfFile(file.retain(), position, bytes)), bytes, 5, 9);
    }

    @Test
    void aSmallReadIsCopied() {
        LogRead.Records copy = reads.copyIfSmall(read(7, 100));

        assertThat(copy.slices()).singleElement().isInstanceOfSatisfying(LogSlice.OfMemory.class, memory -> assertThat(
                        memory.bytes())
                .isEqualTo(ByteBuffer.wrap(content, 7, 100)));
        assertThat(copy.baseOffset()).isEqualTo(5);
        assertThat(copy.endOffset()).isEqualTo(9);
    }

    @Test
    void aLargeOrUnreadableReadStaysInItsFile() {
        for (LogRead.Records records : List.of(read(0, SMALL + 1), read(content.length - 1, 2))) {
            assertThat(reads.copyIfSmall(records)).isSameAs(records);
            records.release();
        }
    }

    @Test
    void copyingPausesWhileTheLimitIsReached() {
        List<LogRead.Records> held = new ArrayList<>();
        for (int i = 0; i < SmallReads.MAX_HELD_BYTES / SMALL; i++) {
            held.add(reads.copyIfSmall(read(0, SMALL)));
        }
        LogRead.Records next = read(0, 1);
        assertThat(reads.copyIfSmall(next)).isSameAs(next);

        held.getFirst().release();

        assertThat(reads.copyIfSmall(next).slices().getFirst()).isInstanceOf(LogSlice.OfMemory.class);
    }
}
