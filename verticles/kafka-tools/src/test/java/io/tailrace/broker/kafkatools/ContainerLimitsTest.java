// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launcher fits the JVM to its container, here on a machine with 96 cores. A folder stands in for the kernel's files. */
@DisabledOnOs(OS.WINDOWS)
final class ContainerLimitsTest {

    private static final String GIB = "1073741824";

    @TempDir
    Path home;

    @BeforeEach
    void install() throws IOException {
        String launcher = Files.readString(Golden.REPOSITORY.resolve("bin/tailrace"));
        write(
                "bin/tailrace",
                launcher.replace("/sys/fs", home + "/sys/fs")
                        .replace("/proc/self", home + "/proc")
                        .replace("/proc/meminfo", home + "/proc/meminfo"));
        machineHas(128);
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

    @ParameterizedTest
    @CsvSource({"1, 512, 512, false", "2, 512, 768, false", "16, 4096, 6144, true", "256, 31744, 98304, true"})
    void withoutALimitTheSizesFollowTheMachine(int gib, int heapMib, int buffersMib, boolean isLarge) throws Exception {
        machineHas(gib);
        String flags = flags();

        assertThat(flags)
                .contains("-Xmx" + heapMib + "m -XX:MaxDirectMemorySize=" + buffersMib + "m")
                .doesNotContain("-Xms");
        assertThat(flags.contains("large-heap")).isEqualTo(isLarge);
    }

    @ParameterizedTest
    @CsvSource({
        "TAILRACE_DIRECT_MEMORY, 64m, -XX:MaxDirectMemorySize=64m",
        "JAVA_TOOL_OPTIONS, -XX:MaxDirectMemorySize=1g, -XX:MaxDirectMemorySize=1g",
        "JAVA_TOOL_OPTIONS, -XX:MaxRAMPercentage=50.0, -Xmx512m",
        "KAFKA_HEAP_OPTS, -Xms400m, -Xms400m -Xmx400m"
    })
    void explicitSizesWin(String variable, String value, String expected) throws Exception {
        write("sys/fs/cgroup/memory.max", GIB);
        assertThat(flags(Map.of(variable, value))).contains(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "memory/memory.stat, hierarchical_memory_limit 1073741824, '', 1024, 256, 384",
        "memory/memory.stat, hierarchical_memory_limit 9223372036854771712, '', 24576, 6144, 9216",
        "memory.high, 1073741824, '', 1024, 256, 384",
        "memory.max, max, -XX:MaxRAM=1g, 1024, 256, 384",
        "memory.max, 1073741824, -XX:MaxRAM=8g, 1024, 256, 384",
        "memory.max, 137438953472, '', 24576, 6144, 9216",
        "memory.max, 2147483648, -XX:MaxRAMPercentage=75, 2048, 1536, 256",
        "memory.max, 2147483648, -Xmx256m, 2048, 256, 768",
        "memory.max, 2147483648, -Xmx4096m, 2048, 4096, 128",
        "memory.max, max, -Xms20480m, 24576, 20480, 2048"
    })
    void theSizesFitTheLowestLimit(String file, String text, String flag, int memoryMib, int heapMib, int buffersMib)
            throws Exception {
        machineHas(24);
        write("proc/cgroup", "3:memory:/pod/container\n0::/");
        write("sys/fs/cgroup/" + file, text);

        assertThat(flags(Map.of("JAVA_TOOL_OPTIONS", flag)))
                .contains(
                        "-Dtailrace.memory.mib=" + memoryMib + " ",
                        "-Xmx" + heapMib + "m -XX:MaxDirectMemorySize=" + buffersMib + "m");
    }

    @Test
    void theTrainingRunsOnlyWhereItFitsBesideTheNode() throws Exception {
        Path cache = home.resolve("cache");
        Map<String, String> variables = Map.of("CACHE_DIRECTORY", cache.toString(), "TAILRACE_HEAP", "2g");
        write("sys/fs/cgroup/memory.max", GIB);
        assertThat(flags(variables)).contains("-Dtailrace.warm-up.skipped=true");
        assertThat(cache).doesNotExist();

        write("sys/fs/cgroup/memory.max", Long.toString(8L << 30));
        assertThat(flags(variables)).doesNotContain("skipped");
        await().atMost(Duration.ofMinutes(1))
                .until(() -> Files.exists(cache.resolve("tailrace-25.aot"))
                        && Files.notExists(cache.resolve("tailrace-25.aot.lock")));
        assertThat(cache.resolve("tailrace-archive.log"))
                .content()
                .containsSubsequence("-XX:-AOTAdapterCaching", "-Xmx2g", "-Xms144m -Xmx512m");
    }

    private void machineHas(int gib) throws IOException {
        write("proc/meminfo", "MemTotal:       " + (gib << 20) + " kB");
    }

    private void write(String name, String text) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(
                Files.writeString(file, text + "\n"), PosixFilePermissions.fromString("rwx------"));
    }

    private String flags() throws IOException, InterruptedException {
        return flags(Map.of());
    }

    private String flags(Map<String, String> variables) throws IOException, InterruptedException {
        return Command.of("sh", home.resolve("bin/tailrace").toString(), "start")
                .env("JAVA_HOME", home.toString())
                .env("PATH", home.resolve("bin") + ":" + System.getenv("PATH"))
                .env("CACHE_DIRECTORY", "/dev/null") // no folder, so no archive is made
                .env(variables)
                .run()
                .output();
    }
}
