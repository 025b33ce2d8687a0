// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A snapshot of the counters that Linux keeps for each thread (proc(5)). They are precise enough for one-second rounds,
 * unlike the CPU time of a whole process, which advances in steps of 10 ms.
 *
 * <p>The work of a thread that exits between two snapshots is not counted.
 *
 * @param threads the counters, keyed by the thread's directory in {@code /proc}
 */
record ThreadCounters(Map<Path, Counts> threads) {

    private static final Path PROC = Path.of("/proc");

    /**
     * The counters of one or more threads. JIT compiler threads contribute only to {@code jitNs}.
     *
     * @param cpuNs the CPU time, excluding JIT compiler threads
     * @param jitNs the CPU time of the JIT compiler threads
     * @param switches voluntary and involuntary context switches
     * @param reads calls of read(2) and its variants, which do not include recv(2)
     * @param writes calls of write(2) and its variants, which do not include send(2)
     */
    record Counts(long cpuNs, long jitNs, long switches, long reads, long writes) {

        static final Counts ZERO = new Counts(0, 0, 0, 0, 0);

        private Counts plus(int factor, Counts other) {
            return new Counts(
                    cpuNs + factor * other.cpuNs,
                    jitNs + factor * other.jitNs,
                    switches + factor * other.switches,
                    reads + factor * other.reads,
                    writes + factor * other.writes);
        }
    }

    /** Reads all threads of the processes. Throws if one of the processes has ended. */
    static ThreadCounters of(List<Long> pids) throws IOException {
        Map<Path, Counts> threads = new HashMap<>();
        for (long pid : pids) {
            try (DirectoryStream<Path> tasks = Files.newDirectoryStream(PROC.resolve(pid + "/task"))) {
                tasks.forEach(task -> read(task).ifPresent(counts -> threads.put(task, counts)));
            } catch (IOException e) {
                throw new IOException("the broker's process " + pid + " cannot be read: has it died?", e);
            }
        }
        return new ThreadCounters(threads);
    }

    /**
     * Reads the CPU time of the kernel threads, which are the children of kthreadd. The result is empty in a container,
     * which cannot see them.
     */
    static ThreadCounters ofKernel() throws IOException {
        Map<Path, Counts> threads = new HashMap<>();
        if (text(PROC.resolve("2/comm")).strip().equals("kthreadd")) {
            try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
                for (Path process : processes) {
                    String stat = text(process.resolve("stat"));
                    // Check that the parent's pid is 2 (kthreadd). In the stat line, it follows the name in parentheses
                    // and a one-letter state.
                    if (stat.startsWith(" 2 ", stat.lastIndexOf(')') + 3)) {
                        cpuNs(process).ifPresent(cpuNs -> threads.put(process, new Counts(cpuNs, 0, 0, 0, 0)));
                    }
                }
            }
        }
        return new ThreadCounters(threads);
    }

    /** Returns the increase of the counters since an earlier snapshot, summed over all threads. */
    Counts since(ThreadCounters before) {
        Counts sum = Counts.ZERO;
        for (Map.Entry<Path, Counts> thread : threads.entrySet()) {
            sum = sum.plus(1, thread.getValue()).plus(-1, before.threads.getOrDefault(thread.getKey(), Counts.ZERO));
        }
        return sum;
    }

    private static Optional<Counts> read(Path task) {
        String status = text(task.resolve("status"));
        String io = text(task.resolve("io"));
        // Read the CPU time last. If that succeeds, the thread was alive while the other files were read.
        return cpuNs(task).map(cpuNs -> counts(cpuNs, status, io));
    }

    static Counts counts(long cpuNs, String status, String io) {
        if (status.startsWith("Name:\tC1 Compiler") || status.startsWith("Name:\tC2 Compiler")) {
            return new Counts(0, cpuNs, 0, 0, 0);
        }
        long switches = value(status, "voluntary_ctxt_switches") + value(status, "nonvoluntary_ctxt_switches");
        return new Counts(cpuNs, 0, switches, value(io, "syscr"), value(io, "syscw"));
    }

    private static Optional<Long> cpuNs(Path task) {
        String line = text(task.resolve("schedstat"));
        return line.isEmpty() ? Optional.empty() : Optional.of(Long.parseLong(line.substring(0, line.indexOf(' '))));
    }

    private static long value(String text, String key) {
        int at = text.indexOf("\n" + key + ":");
        return at < 0
                ? 0
                : Long.parseLong(text.substring(at + key.length() + 2, text.indexOf('\n', at + 1))
                        .strip());
    }

    /** Reads a file in {@code /proc}. Returns an empty string if the thread has exited or belongs to another user. */
    private static String text(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException unreadable) {
            return "";
        }
    }
}
