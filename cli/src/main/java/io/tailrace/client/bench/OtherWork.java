// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of CPU counters (proc_stat(5)), to find the CPU time used by processes other than the broker and the load.
 * It includes time stolen by a hypervisor.
 *
 * @param cores all cores of the machine, including those that this process may not use
 * @param machineS the CPU seconds of the whole machine so far
 * @param oursS the CPU seconds of the broker and this process
 * @param atNs the time of the snapshot
 */
record OtherWork(int cores, double machineS, double oursS, long atNs) {

    private static final Path STAT = Path.of("/proc/stat");
    private static final double TICKS_PER_S = 100;
    /** Shorter intervals are ignored, because the counters have a resolution of 10 ms. */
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
     * Sums the user, nice, system and steal time of the {@code cpu} line. Interrupts are excluded: some kernels also
     * charge them to the interrupted process, and loopback interrupts belong to the load.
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
