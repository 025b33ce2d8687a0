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
 * Measures a broker's CPU time, system calls and disk operations per record. It measures nothing if the broker's
 * process ids are unknown.
 *
 * <p>The broker's own threads are counted over the whole round, which includes work that it defers until another broker
 * is being loaded. Kernel threads and disks are shared, so they are counted only while this broker is loaded. That
 * period ends with a sync of the file systems. So a broker that leaves its writes in the page cache is charged for them
 * too, and does not slow down the next broker.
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

    /** The load that is applied to one broker in one round of the benchmark. */
    interface Turn {
        void run() throws Exception;
    }

    /** @param prefix the text with which the names of all reported measures begin */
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

    /**
     * Returns the resource usage per record in the round that has just ended, and starts counting for the next round.
     */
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

    /**
     * Sums the completed reads and writes of the given devices in the lines of {@code /proc/diskstats}. Returns empty
     * if none of the devices is listed there.
     */
    static OptionalLong diskOperations(List<String> diskStats, Set<String> devices) {
        return diskStats.stream()
                .map(line -> line.strip().split(" +"))
                .filter(fields -> devices.contains(fields[0] + ":" + fields[1]))
                .mapToLong(fields -> Long.parseLong(fields[3]) + Long.parseLong(fields[7]))
                .reduce(Long::sum);
    }

    /** Formats a Linux device number as {@code major:minor}, decoding it as major(3) and minor(3) do. */
    static String majorAndMinor(long device) {
        return ((device >> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >> 12) & 0xfff00));
    }
}
