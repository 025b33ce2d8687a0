// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Measures a target's CPU time, system calls and disk operations per record. It measures nothing if the target's
 * processes are unknown.
 *
 * <p>The target's threads are counted over the whole round, so work that it defers until after its turn is included.
 * Kernel threads and disks serve all targets, so they are counted only during this target's turn. A turn ends with a
 * sync, so a broker that leaves its writes to the kernel pays for them too, and does not delay the next target.
 */
final class UsageMeter {

    private static final Path DISK_STATS = Path.of("/proc/diskstats");

    private final Target target;
    private final String prefix;
    private final boolean isMeasurable;
    private final Set<String> devices = new HashSet<>();
    private ThreadCounters roundStart;
    private OptionalLong kernelNs = OptionalLong.empty();
    private OptionalLong diskOperations = OptionalLong.empty();
    private long totalCpuNs;
    private long totalRecords;

    /** The load that runs on one target in one round. */
    interface Turn {
        void run() throws Exception;
    }

    /** @param prefix the prefix of the measures' names */
    UsageMeter(Target target, String prefix) throws IOException {
        this.target = target;
        this.prefix = prefix;
        this.isMeasurable = !target.pids().isEmpty() && Files.isReadable(Path.of("/proc/self/schedstat"));
        if (isMeasurable) {
            for (Path folder : target.folders()) {
                devices.add(majorAndMinor((Long) Files.getAttribute(folder, "unix:dev")));
            }
        }
        this.roundStart = threads();
    }

    private ThreadCounters threads() throws IOException {
        return ThreadCounters.of(isMeasurable ? target.pids() : List.of());
    }

    void measure(Turn turn) throws Exception {
        ThreadCounters kernel = ThreadCounters.ofKernel();
        OptionalLong operations = diskOperations();
        turn.run();
        QuietDisk.sync();
        if (!kernel.threads().isEmpty()) {
            kernelNs = OptionalLong.of(ThreadCounters.ofKernel().since(kernel).cpuNs());
        }
        if (operations.isPresent()) {
            diskOperations = OptionalLong.of(diskOperations().orElseThrow() - operations.getAsLong());
        }
    }

    /** Returns the round's usage per record, and begins the next round. */
    List<Measure> endRound(long records, boolean counts) throws IOException {
        ThreadCounters now = threads();
        ThreadCounters.Counts used = now.since(roundStart);
        roundStart = now;
        if (!isMeasurable) {
            return List.of();
        }
        if (counts) {
            totalCpuNs += used.cpuNs();
            totalRecords += records;
        }
        double each = 1.0 / records;
        List<Measure> measures = new ArrayList<>();
        measures.add(new Measure(prefix + ".cpu_per_record", (used.cpuNs() + used.jitNs()) * each / 1e3, "us"));
        measures.add(new Measure(prefix + ".cpu_without_jit", used.cpuNs() * each / 1e3, "us"));
        kernelNs.ifPresent(
                ns -> measures.add(new Measure(prefix + ".cpu_with_kernel", (used.cpuNs() + ns) * each / 1e3, "us")));
        measures.add(new Measure(prefix + ".context_switches", used.switches() * each, "1/rec"));
        // Report system calls only if their counters are readable. For another user's process they would appear as 0.
        if (Files.isReadable(Path.of("/proc/" + target.pids().getFirst(), "io"))) {
            measures.add(new Measure(prefix + ".read_calls", used.reads() * each, "1/rec"));
            measures.add(new Measure(prefix + ".write_calls", used.writes() * each, "1/rec"));
        }
        diskOperations.ifPresent(
                count -> measures.add(new Measure(prefix + ".disk_operations", count * each, "1/rec")));
        return measures;
    }

    /**
     * Returns the mean CPU time per record over all rounds. Unlike a median, it includes work that happens in only a
     * few rounds.
     */
    List<Measure> totals() {
        return isMeasurable
                ? List.of(new Measure(prefix + ".all.cpu_without_jit", totalCpuNs / 1e3 / totalRecords, "us"))
                : List.of();
    }

    private OptionalLong diskOperations() throws IOException {
        return devices.isEmpty() || !Files.isReadable(DISK_STATS)
                ? OptionalLong.empty()
                : diskOperations(Files.readAllLines(DISK_STATS), devices);
    }

    /** Sums the completed reads and writes of the devices. Returns empty if none of them is a block device. */
    static OptionalLong diskOperations(List<String> diskStats, Set<String> devices) {
        return diskStats.stream()
                .map(line -> line.strip().split(" +"))
                .filter(fields -> devices.contains(fields[0] + ":" + fields[1]))
                .mapToLong(fields -> Long.parseLong(fields[3]) + Long.parseLong(fields[7]))
                .reduce(Long::sum);
    }

    /** Decodes a device number, as major(3) and minor(3) do. */
    static String majorAndMinor(long device) {
        return ((device >> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >> 12) & 0xfff00));
    }
}
