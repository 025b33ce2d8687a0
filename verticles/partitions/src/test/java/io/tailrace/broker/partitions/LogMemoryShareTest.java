// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import org.junit.jupiter.api.Test;

class LogMemoryShareTest {

    private static long logBytes(long heapBytes) {
        return new MemoryPlan(heapBytes).account(MemoryUse.LOGS).limitBytes();
    }

    @Test
    void shardsShareHalfOfTheHeap() {
        assertThat(LogMemoryShare.ofShard(logBytes(140_000_000), 2)).isEqualTo(10_000);
        assertThat(LogMemoryShare.ofShard(logBytes(14_000_000_000L), 2)).isEqualTo(1_000_000);
    }

    @Test
    void aSmallHeapLeavesSome() {
        assertThat(LogMemoryShare.ofShard(logBytes(7_000_000), 8)).isEqualTo(500);
    }
}
