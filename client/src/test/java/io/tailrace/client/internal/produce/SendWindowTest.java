// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SendWindowTest {

    private static final int RECORD_BYTES = 16_000;
    private static final long TIMEOUT_MS = 30_000;

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 100, 300})
    void aStreamFillsItsLinkWithoutReachingTheTimeout(int msPerRecord) {
        SendWindow window = new SendWindow(TIMEOUT_MS, 0);
        Queue<Long> sentMs = new ArrayDeque<>();
        long longestWaitMs = 0;
        for (long nowMs = 0; nowMs < 10 * TIMEOUT_MS; nowMs += msPerRecord) {
            window.advance(nowMs);
            while (window.isOpen()) {
                window.added(RECORD_BYTES);
                sentMs.add(nowMs);
            }
            longestWaitMs = Math.max(longestWaitMs, nowMs - sentMs.remove());
            window.confirmed(RECORD_BYTES);
        }
        assertThat(longestWaitMs).isBetween(TIMEOUT_MS / 5, TIMEOUT_MS * 2 / 3);
    }
}
