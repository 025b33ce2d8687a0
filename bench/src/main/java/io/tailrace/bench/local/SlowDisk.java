// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A simulated disk with the limits of a cloud volume. It is an ext4 file system on a loop device, backed by the FUSE
 * file that a {@link SlowDevice} serves from memory. So the speed of the machine's real disk does not affect it.
 *
 * @param mbPerS the bandwidth for reads and writes together
 * @param iops the reads and writes per second
 * @param latencyMs the time of an operation while neither limit is reached
 */
public record SlowDisk(double mbPerS, double iops, double latencyMs, int gibibytes) {

    /** The default disk settings. The limits are those of Amazon's gp3 volumes; the latency is an assumption. */
    private static final Map<String, Double> CLOUD = Map.of("mb", 125.0, "iops", 3000.0, "ms", 1.0, "gb", 4.0);

    /**
     * A shell script that mounts FUSE on the file {@code $0}, and runs the server with the FUSE connection as its
     * standard input. The server ignores Ctrl-C, because it must still run while the cleanup unmounts ext4.
     */
    private static final String MOUNT_AND_SERVE = "trap '' INT HUP; exec 3<>/dev/fuse && mount -i -n -c -t fuse"
            + " -o fd=3,rootmode=100000,user_id=0,group_id=0 tailrace-bench \"$0\" && exec \"$@\" <&3";

    /**
     * Parses the value of {@code --disk}: either {@code cloud} for the default limits, or a list of overrides such as
     * {@code mb=40,gb=2}.
     */
    public static SlowDisk parse(String text) {
        Map<String, Double> values = new HashMap<>(CLOUD);
        for (String pair : text.equals("cloud") ? new String[0] : text.split(",", -1)) {
            if (!pair.matches("(mb|iops|ms)=[0-9]+(\\.[0-9]+)?|gb=[0-9]{1,4}")) {
                throw new IllegalArgumentException(
                        "--disk needs 'cloud' or a list such as mb=125,iops=3000,ms=1,gb=4, not '" + text + "'"
                                + (pair.startsWith("gb=") ? "; gb must be a whole number" : ""));
            }
            int equals = pair.indexOf('=');
            values.put(pair.substring(0, equals), Double.valueOf(pair.substring(equals + 1)));
        }
        Function<String, Double> value = key -> values.getOrDefault(key, 0.0);
        return new SlowDisk(
                value.apply("mb"),
                value.apply("iops"),
                value.apply("ms"),
                value.apply("gb").intValue());
    }

    public SlowDisk {
        if (mbPerS <= 0 || iops <= 0 || gibibytes <= 0) {
            throw new IllegalArgumentException("mb, iops and gb of --disk must be above 0");
        }
    }

    /**
     * Returns the first prerequisite for simulated disks that this machine lacks, such as root access or a program.
     * Returns empty if it has all.
     */
    static Optional<String> missing() throws IOException {
        if (!System.getProperty("os.name").equals("Linux")) {
            return Optional.of("Linux");
        }
        if (!Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0)) {
            return Optional.of("root");
        }
        return Stream.concat(
                        Stream.of("/dev/fuse", "/dev/loop-control").filter(it -> !Files.exists(Path.of(it))),
                        Stream.of("mount", "losetup", "mkfs.ext4").filter(it -> !Programs.exists(it)))
                .findFirst();
    }

    /** Throws if the disks cannot be created, or would not fit into memory when they are full. */
    static void check(long totalGibibytes) throws IOException {
        Optional<String> missing = missing();
        if (missing.isPresent()) {
            throw new IOException("--disk needs " + missing.get() + "; without it, choose a real disk with --dir");
        }
        long available = MachineFacts.gibibytes("MemAvailable").orElse(Long.MAX_VALUE);
        if (totalGibibytes > available) {
            throw new IOException("the disks take up to " + totalGibibytes + " GiB of memory, and " + available
                    + " are available; use fewer sides, or smaller disks such as --disk gb=2");
        }
    }

    String description() {
        return String.format(
                Locale.ROOT, "%.1f MB/s, %,.0f operations a second, %.1f ms for each", mbPerS, iops, latencyMs);
    }

    /**
     * Creates a simulated disk and mounts it on an empty folder. The steps that remove it again are added to
     * {@code cleanup}.
     */
    void mount(Path folder, Cleanup cleanup) throws IOException, InterruptedException {
        Path file = Files.createFile(folder.resolveSibling(folder.getFileName() + ".device"));
        serve(file, cleanup);
        String device = run("losetup", "--find", "--show", "--direct-io=on", "--sector-size=4096", file.toString());
        cleanup.add(() -> run("losetup", "--detach", device));
        // Mark the device as write-through, so that fsync sends no cache flush, as on a cloud volume. The cleanup
        // restores the default, because the setting would otherwise apply to the next user of this loop device.
        Path cache = Path.of("/sys/block", Path.of(device).getFileName().toString(), "queue/write_cache");
        Files.writeString(cache, "write through");
        cleanup.add(() -> Files.writeString(cache, "write back"));
        run("mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard,lazy_itable_init=1,lazy_journal_init=1", device);
        run("mount", "-o", "noatime,noinit_itable", device, folder.toString());
        cleanup.add(() -> run("umount", folder.toString()));
    }

    /** Runs a program that ignores Ctrl-C, so that the cleanup knows whether it has attached or mounted anything. */
    private static String run(String... command) throws IOException, InterruptedException {
        return Programs.run(Stream.concat(Stream.of("sh", "-c", "trap '' INT; exec \"$@\"", "sh"), Stream.of(command))
                .toArray(String[]::new));
    }

    private void serve(Path file, Cleanup cleanup) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", MOUNT_AND_SERVE, file.toString()));
        // Give the FUSE server a higher CPU priority, because a real disk's latency does not depend on a free core.
        command.addAll(
                List.of("nice", "-n", "-10", TailraceNode.java(), "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of("-Xmx32m", "-XX:MaxDirectMemorySize=" + (gibibytes + 1) + "g"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), SlowDevice.class.getName()));
        Stream.of(mbPerS, iops, latencyMs, gibibytes).map(String::valueOf).forEach(command::add);
        Process server = new ProcessBuilder(command).redirectErrorStream(true).start();
        BufferedReader output = server.inputReader();
        StringBuilder errors = new StringBuilder();
        for (String line = output.readLine(); !SlowDevice.READY.equals(line); line = output.readLine()) {
            if (line == null) {
                throw new IOException("--disk could not mount a FUSE file system:" + errors);
            }
            errors.append(' ').append(line);
        }
        // Unmount lazily, because the loop device releases the file a little later. The server then ends by itself.
        cleanup.add(() -> run("umount", "--lazy", file.toString()));
    }
}
