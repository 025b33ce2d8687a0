// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogMemoryShareTest {

    @Test
    void shardsShareHalfOfTheHeap() {
        assertThat(LogMemoryShare.ofShard(140_000_000, 2)).isEqualTo(10_000);
        assertThat(LogMemoryShare.ofShard(14_000_000_000L, 2)).isEqualTo(1_000_000);
    }

    @Test
    void aSmallHeapLeavesSome() {
        assertThat(LogMemoryShare.ofShard(7_000_000, 8)).isEqualTo(500);
    }
}
