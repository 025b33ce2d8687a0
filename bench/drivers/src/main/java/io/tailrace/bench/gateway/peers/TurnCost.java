// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Measure;
import io.tailrace.bench.ProcessStats;
import java.io.IOException;
import java.util.List;

/** Measures what a server and the load use in one turn, which begins when this object is created. */
final class TurnCost {

    private final Audience audience;
    private final ProcessStats before;
    private final long retriesBefore;
    private final long loadBeforeNs;

    TurnCost(Audience audience) throws IOException {
        this.audience = audience;
        before = audience.stats();
        retriesBefore = audience.tally().retries;
        loadBeforeNs = loadNs();
    }

    /** Waits until the server is quiet, so that its deferred work counts too, and divides the CPU time by a count. */
    List<Measure> end(String prefix, long count, String unit) throws IOException {
        long loadNs = loadNs() - loadBeforeNs;
        audience.awaitQuiet();
        ProcessStats after = audience.stats();
        return List.of(
                new Measure(prefix + ".cpu", (after.cpuS() - before.cpuS()) * 1e6 / count, unit),
                new Measure(prefix + ".cpu_without_jit", (after.busyS() - before.busyS()) * 1e6 / count, unit),
                audience.memory(prefix + ".memory"),
                new Measure(prefix + ".retries", (double) (audience.tally().retries - retriesBefore), "count"),
                new Measure(prefix + ".load_cpu", loadNs / 1e3 / count, unit));
    }

    private static long loadNs() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }
}
