// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What the machine does beside a round: CPU time that neither the broker under measurement nor the load used, by the kernel's own count
 * (proc_stat(5)). Time that a hypervisor gave to others counts too.
 *
 * @param cores of the machine, also those that this process may not use
 * @param machineS CPU seconds of the whole machine so far
 * @param oursS of them, those of the broker and of this process
 * @param atNs when this was read
 */
record OtherWork(int cores, double machineS, double oursS, long atNs) {

    private static final Path STAT = Path.of("/proc/stat");
    private static final double TICKS_PER_S = 100;
    /** Counters move in steps of 10 ms: of less than this they say nothing. */
    private static final double SHORTEST_S = 1;

    /** Empty if the kernel does not report it, or the broker's process is not known. */
    static Optional<OtherWork> read(Target target) {
        if (!Files.isReadable(STAT)) {
            return Optional.empty();
        }
        return target.stats().map(broker -> {
            List<String> lines = lines();
            int cores = (int)
                    lines.stream().filter(line -> line.matches("cpu[0-9].*")).count();
            double loadS = ProcessStats.read(ProcessHandle.current().pid()).cpuS();
            return new OtherWork(cores, busySeconds(lines.getFirst()), broker.cpuS() + loadS, System.nanoTime());
        });
    }

    /** The share of all cores' time, 0 to 1, that went to others between an earlier look and this one. */
    double shareSince(OtherWork before) {
        double tookS = (atNs - before.atNs) / 1e9;
        if (tookS < SHORTEST_S) {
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
     * Of the line for all cores: user, nice, system and stolen time. Interrupts are left out: some kernels count them to the process that they
     * interrupt too, and on a loopback interface they are the load's own.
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
