// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileRoomTest {

    @ParameterizedTest
    @CsvSource({
        "0, 0, 0",
        "100, 100, 100", // a small log stays as small as it is
        "65535, 65535, 65535",
        "65536, 65536, 65536", // it ends where a piece does
        "65537, 65537, 73728",
        "300000, 300000, 393216",
        "1048577, 1048577, 1310720",
        "2000000000, 16000000, 2000158720",
        "2000000001, 60000, 2000000001", // a sync would write the zeros
    })
    void theFileEndsWithAWholePiece(long sizeBytes, long bytesPerSync, long fileEnd) {
        assertThat(FileRoom.DEFAULT.fileEnd(sizeBytes, bytesPerSync)).isEqualTo(fileEnd);
    }

    @Test
    void roomIsAtMostAnEighthOfTheBytesBetweenSyncsOrHalfInABusySegment() {
        for (long size = 1; size < 1 << 22; size += 977) {
            long maxRoom = size < 256 << 10 ? size / 8 : Math.min(size / 2, 256 << 10);
            assertThat(FileRoom.DEFAULT.fileEnd(4 * size, size)).isBetween(4 * size, 4 * size + maxRoom);
        }
    }
}
