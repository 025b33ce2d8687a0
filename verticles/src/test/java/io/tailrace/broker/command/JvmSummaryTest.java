// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class JvmSummaryTest {

    @Test
    void warnsOnlyIfHeapAndBuffersExceedAKnownMemory() {
        assertThat(JvmSummary.excess(1_536, 768, 2_048).orElseThrow()).contains("memory of 2048 MiB", "TAILRACE_HEAP");
        assertThat(JvmSummary.excess(1_536, 256, 2_048)).isEmpty();
        assertThat(JvmSummary.excess(1_536, 768, 0)).isEmpty();
    }

    @Test
    void warnsOfAHeapThatTheNodeItselfMayFill() {
        assertThat(JvmSummary.smallHeap(92).orElseThrow()).contains("heap of 92 MiB", "TAILRACE_HEAP");
        assertThat(JvmSummary.smallHeap(247)).isEmpty();
    }
}
