// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Measures a broker's CPU time, system calls and disk usage per record, and the idle time of its cores. It measures
 * nothing if the broker's process ids are unknown.
 *
 * <p>The broker's own threads are counted over the whole round, which includes work that it defers until another broker
 * is being loaded. Kernel threads and disks are shared, so they are counted only while this broker is loaded. That
 * period ends with a sync of the file systems. So a broker that leaves its writes in the page cache is charged for them
 * too, and does not slow down the next broker.
 */
final class UsageMeter {

    private static final Path DISK_STATS = Path.of("/proc/diskstats");
    private static final Path CPU_STATS = Path.of("/proc/stat");
    /** The unit of {@code /proc/diskstats}, whatever the sector size of the device is. */
    private static final int SECTOR_BYTES = 512;

    private final Target target;
    private final String prefix;
    private final long bytesPerRecord;
    private final boolean isMeasurable;
    private final Set<String> devices = new HashSet<>();
    private final Set<Integer> cores = new HashSet<>();
    private ThreadCounters roundStart;
    private OptionalLong kernelNs = OptionalLong.empty();
    private Optional<DiskCounts> disks = Optional.empty();
    private double idlePercent;
    private long totalCpuNs;
    private long totalRecords;

    /** The load that is applied to one broker in one round of the benchmark. */
    interface Turn {
        void run() throws Exception;
    }

    /** The completed reads and writes of block devices, and the bytes of the writes. */
    record DiskCounts(long operations, long writtenBytes) {

        private DiskCounts plus(int factor, DiskCounts other) {
            return new DiskCounts(operations + factor * other.operations, writtenBytes + factor * other.writtenBytes);
        }
    }

    /**
     * @param prefix the text with which the names of all reported measures begin
     * @param bytesPerRecord the size of a record's value, times the number of its replicas
     */
    UsageMeter(Target target, String prefix, long bytesPerRecord) throws IOException {
        this.target = target;
        this.prefix = prefix;
        this.bytesPerRecord = bytesPerRecord;
        this.isMeasurable = !target.pids().isEmpty() && Files.isReadable(Path.of("/proc/self/schedstat"));
        if (isMeasurable) {
            for (Path folder : target.folders()) {
                devices.add(majorAndMinor((Long) Files.getAttribute(folder, "unix:dev")));
            }
            for (long pid : target.pids()) {
                cores.addAll(Cores.allowed(pid));
            }
        }
        this.roundStart = threads();
    }

    private ThreadCounters threads() throws IOException {
        return ThreadCounters.of(isMeasurable ? target.pids() : List.of());
    }

    void measure(Turn turn) throws Exception {
        ThreadCounters kernel = ThreadCounters.ofKernel();
        Optional<DiskCounts> disksBefore = diskCounts(lines(DISK_STATS), devices);
        List<String> cpuBefore = lines(CPU_STATS);
        turn.run();
        // The idle time ends before the sync, because no client waits for that.
        idlePercent = Cores.idlePercent(cpuBefore, lines(CPU_STATS), cores);
        QuietDisk.sync();
        if (!kernel.threads().isEmpty()) {
            kernelNs = OptionalLong.of(ThreadCounters.ofKernel().since(kernel).cpuNs());
        }
        disks = diskCounts(lines(DISK_STATS), devices).map(after -> after.plus(-1, disksBefore.orElseThrow()));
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
        disks.ifPresent(disk -> {
            measures.add(new Measure(prefix + ".disk_operations", disk.operations() * each, "1/rec"));
            measures.add(new Measure(prefix + ".device_bytes", disk.writtenBytes() * each / bytesPerRecord, "B/B"));
        });
        measures.add(new Measure(prefix + ".idle_cpu", idlePercent, "%"));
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

    private static List<String> lines(Path file) throws IOException {
        return Files.isReadable(file) ? Files.readAllLines(file) : List.of();
    }

    /**
     * Sums the counters of the given devices in the lines of {@code /proc/diskstats}. Returns empty if none of the
     * devices is listed there.
     */
    static Optional<DiskCounts> diskCounts(List<String> diskStats, Set<String> devices) {
        return diskStats.stream()
                .map(line -> line.strip().split(" +"))
                .filter(fields -> devices.contains(fields[0] + ":" + fields[1]))
                .map(fields -> new DiskCounts(
                        Long.parseLong(fields[3]) + Long.parseLong(fields[7]),
                        Long.parseLong(fields[9]) * SECTOR_BYTES))
                .reduce((sum, next) -> sum.plus(1, next));
    }

    /** Formats a Linux device number as {@code major:minor}, decoding it as major(3) and minor(3) do. */
    static String majorAndMinor(long device) {
        return ((device >> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >> 12) & 0xfff00));
    }
}
