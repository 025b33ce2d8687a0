// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of the machine's CPU counters (proc_stat(5)). Two snapshots show how much CPU was used by processes other
 * than the brokers and the benchmark, including time stolen by a hypervisor.
 *
 * @param cores all cores of the machine, including those that this process may not use
 * @param machineS the CPU seconds that the whole machine has used so far
 * @param oursS the CPU seconds that the brokers and this process have used so far
 * @param atNs the time of the snapshot
 */
record OtherWork(int cores, double machineS, double oursS, long atNs) {

    private static final Path STAT = Path.of("/proc/stat");
    private static final double TICKS_PER_S = 100;
    /**
     * The minimum time between two snapshots for a meaningful comparison, because the counters have a resolution of 10
     * ms.
     */
    private static final double MIN_INTERVAL_S = 1;

    /** Returns a snapshot, or empty if {@code /proc/stat} is unavailable or no broker's process is known. */
    static Optional<OtherWork> read(List<Target> targets) {
        if (!Files.isReadable(STAT)) {
            return Optional.empty();
        }
        Optional<ProcessStats> brokers =
                targets.stream().flatMap(it -> it.stats().stream()).reduce(ProcessStats::plus);
        return brokers.map(broker -> {
            List<String> lines = lines();
            int cores = (int)
                    lines.stream().filter(line -> line.matches("cpu[0-9].*")).count();
            double loadS = ProcessStats.read(ProcessHandle.current().pid()).cpuS();
            return new OtherWork(cores, busySeconds(lines.getFirst()), broker.cpuS() + loadS, System.nanoTime());
        });
    }

    /** Returns the fraction of all cores' time that other processes used since {@code before}. */
    double shareSince(OtherWork before) {
        double tookS = (atNs - before.atNs) / 1e9;
        if (tookS < MIN_INTERVAL_S) {
            return 0;
        }
        double othersS = machineS - before.machineS - (oursS - before.oursS);
        return Math.max(0, othersS) / (tookS * cores);
    }

    private static List<String> lines() {
        try {
            return Files.readAllLines(STAT);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + STAT, e);
        }
    }

    /**
     * Sums the user, nice, system and steal time in the {@code cpu} line of {@code /proc/stat}. Interrupt time is left
     * out, because some kernels also charge it to the interrupted process, and because the benchmark's own loopback
     * traffic causes it.
     */
    static double busySeconds(String line) {
        String[] fields = line.strip().split(" +");
        double ticks = 0;
        for (int field : new int[] {1, 2, 3, 8}) {
            ticks += field < fields.length ? Long.parseLong(fields[field]) : 0;
        }
        return ticks / TICKS_PER_S;
    }
}
