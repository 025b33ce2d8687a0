// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The launcher fits the JVM to its container, here on a machine with 96 cores. A folder stands in for the kernel's files. */
@DisabledOnOs(OS.WINDOWS)
final class ContainerLimitsTest {

    private static final String GIB = "1073741824";

    @TempDir
    Path home;

    @BeforeEach
    void install() throws IOException {
        String launcher = Files.readString(Golden.REPOSITORY.resolve("bin/tailrace"));
        write("bin/tailrace", launcher.replace("/sys/fs", home + "/sys/fs").replace("/proc/self", home + "/proc"));
        write("bin/java", "#!/bin/sh\necho \"$@\"");
        write("bin/nproc", "#!/bin/sh\necho 96");
        write("release", "JAVA_VERSION=\"25\"");
        write("tailrace.jar", "");
        write("proc/cgroup", "0::/");
    }

    @Test
    void theMemoryLimitBoundsTheCores() throws Exception {
        write("sys/fs/cgroup/memory.max", GIB);
        write("sys/fs/cgroup/cpu.max", "max 100000");
        assertThat(flags()).contains("-Xmx256m", "-XX:MaxDirectMemorySize=384m", "-XX:ActiveProcessorCount=8 ");

        write("sys/fs/cgroup/cpu.max", "850000 100000");
        assertThat(flags()).contains("-XX:ActiveProcessorCount=8 ");
    }

    @Test
    void aLowerCpuLimitIsLeftToTheJvm() throws Exception {
        write("proc/cgroup", "0::/pod/container");
        write("sys/fs/cgroup/pod/container/memory.max", GIB);
        write("sys/fs/cgroup/pod/cpu.max", "150000 100000");

        assertThat(flags()).contains("-Xmx256m").doesNotContain("ActiveProcessorCount");
    }

    @Test
    void limitsOfCgroupVersion1AreRead() throws Exception {
        write("proc/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/pod\n3:memory:/pod");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", GIB);
        write("sys/fs/cgroup/cpu/pod/cpu.cfs_period_us", "100000");
        write("sys/fs/cgroup/cpu/pod/cpu.cfs_quota_us", "-1");
        assertThat(flags()).contains("-XX:ActiveProcessorCount=8 ");

        write("sys/fs/cgroup/cpu/pod/cpu.cfs_quota_us", "200000");
        assertThat(flags()).contains("-Xmx256m").doesNotContain("ActiveProcessorCount");
    }

    @Test
    void allCoresAreUsedWithEnoughMemory() throws Exception {
        assertThat(flags()).contains("-jar").doesNotContain("ActiveProcessorCount");

        write("sys/fs/cgroup/memory.max", Long.toString(12L << 30));
        assertThat(flags()).contains("-Xmx3072m").doesNotContain("ActiveProcessorCount");
    }

    private void write(String name, String text) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(
                Files.writeString(file, text + "\n"), PosixFilePermissions.fromString("rwx------"));
    }

    private String flags() throws IOException, InterruptedException {
        return Command.of("sh", home.resolve("bin/tailrace").toString(), "start")
                .env("JAVA_HOME", home.toString())
                .env("PATH", home.resolve("bin") + ":" + System.getenv("PATH"))
                .env("CACHE_DIRECTORY", "/dev/null") // no folder, so no archive is made
                .run()
                .output();
    }
}
