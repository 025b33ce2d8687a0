// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The resource usage of a Linux process, from {@code /proc} (proc(5)).
 *
 * @param cpuS the user and system time of all threads, in seconds
 * @param jitS the part of {@code cpuS} that HotSpot's JIT compiler threads have used; 0 for other programs. It is
 *     separate because it dominates in a newly started JVM, and vanishes in a warm one
 * @param residentBytes the current resident memory
 * @param fileCount the number of open file descriptors
 */
public record ProcessStats(double cpuS, double jitS, long residentBytes, int fileCount) {

    private static final long PAGE_BYTES = 4096;

    /** Reads the usage of a process. Throws if there is no such process. */
    public static ProcessStats read(long pid) {
        Path proc = Path.of("/proc", Long.toString(pid));
        try {
            double cpuS = CpuClock.seconds(pid);
            double jitS = 0;
            try (DirectoryStream<Path> tasks = Files.newDirectoryStream(proc.resolve("task"))) {
                for (Path task : tasks) {
                    jitS += jitSeconds(task);
                }
            }
            int files = 0;
            try (DirectoryStream<Path> fds = Files.newDirectoryStream(proc.resolve("fd"))) {
                for (Path ignored : fds) {
                    files++;
                }
            }
            long pages = Long.parseLong(Files.readString(proc.resolve("statm")).split(" ")[1]);
            return new ProcessStats(cpuS, jitS, pages * PAGE_BYTES, files);
        } catch (IOException e) {
            throw new UncheckedIOException("the broker's process " + pid + " cannot be read: has it died?", e);
        }
    }

    /** Returns the highest resident memory of a process since its start, or since {@link #resetPeak}. */
    public static long peakBytes(long pid) throws IOException {
        String status = Files.readString(Path.of("/proc", Long.toString(pid), "status"));
        return 1_024 * Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1"));
    }

    public static void resetPeak(long pid) throws IOException {
        Files.writeString(Path.of("/proc", Long.toString(pid), "clear_refs"), "5");
    }

    /** Returns the combined usage of both processes. */
    public ProcessStats plus(ProcessStats other) {
        return new ProcessStats(
                cpuS + other.cpuS, jitS + other.jitS, residentBytes + other.residentBytes, fileCount + other.fileCount);
    }

    /** Returns the CPU seconds that the process has used, excluding its JIT compiler threads. */
    public double busyS() {
        return cpuS - jitS;
    }

    private static double jitSeconds(Path task) {
        try {
            String thread = Files.readString(task.resolve("comm"));
            return thread.startsWith("C1 Compiler") || thread.startsWith("C2 Compiler")
                    ? Long.parseLong(Files.readString(task.resolve("schedstat")).split(" ")[0]) / 1e9
                    : 0;
        } catch (IOException e) {
            return 0; // the thread ended after it was listed
        }
    }
}
