// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Limits the CPU time of processes, as a container does. Needs root, and control groups of version 1 or 2. */
final class CpuQuotas implements AutoCloseable {

    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final long PERIOD_US = 100_000;

    private final List<Path> groups = new ArrayList<>();

    /** Creates a control group, and returns the prefix of a command that runs in it. */
    List<String> limit(double cores) throws IOException {
        boolean isVersion2 = Files.exists(ROOT.resolve("cgroup.controllers"));
        String name = "tailrace-" + ProcessHandle.current().pid() + "-" + groups.size();
        Path group = Files.createDirectory((isVersion2 ? ROOT : ROOT.resolve("cpu")).resolve(name));
        groups.add(group);
        Files.writeString(
                group.resolve(isVersion2 ? "cpu.max" : "cpu.cfs_quota_us"),
                Long.toString(Math.round(cores * PERIOD_US)));
        return List.of(
                "sh",
                "-c",
                "echo $$ > \"$0\" && exec \"$@\"",
                group.resolve("cgroup.procs").toString());
    }

    /** Prints how often each quota was used up, and removes the groups. Their processes must have ended. */
    @Override
    public void close() throws IOException {
        for (Path group : groups) {
            System.out.println("quota: " + Files.readAllLines(group.resolve("cpu.stat")));
            Files.delete(group);
        }
    }
}
