// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.Measure;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ThreadTimesTest {

    @Test
    void reportsCpuTimeByKindOfThread() {
        ThreadTimes before = new ThreadTimes(Map.of("jit", 1.0, "other", 2.0));
        ThreadTimes after = new ThreadTimes(Map.of("jit", 3.0, "other", 2.0, "syncs", 0.5));
        assertThat(after.since(before, 4, "cpu"))
                .containsExactly(
                        new Measure("cpu.jit", 50, "% of a core"),
                        new Measure("cpu.other", 0, "% of a core"),
                        new Measure("cpu.syncs", 12.5, "% of a core"));

        assertThat(ThreadTimes.read(ProcessHandle.current().pid()).seconds()).containsKeys("jit", "other");
    }
}
