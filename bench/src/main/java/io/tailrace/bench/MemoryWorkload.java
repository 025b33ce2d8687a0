// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.List;

/** Reports a broker's resident memory after the earlier workloads. Reports nothing if its process is unknown. */
record MemoryWorkload() implements Workload.OneShot {

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public List<Measure> run(Target target, Progress progress) {
        return target.stats()
                .map(stats -> List.of(new Measure("memory.resident", stats.residentBytes() / 1048576.0, "MiB")))
                .orElse(List.of());
    }
}
