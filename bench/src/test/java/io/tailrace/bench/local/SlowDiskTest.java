// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SlowDiskTest {

    private static final long MS = 1_000_000;

    @Test
    void takesMissingLimitsFromACloudVolume() {
        assertThat(SlowDisk.parse("cloud")).isEqualTo(new SlowDisk(125, 3000, 1, 4));
        assertThat(SlowDisk.parse("mb=40,ms=0.5")).isEqualTo(new SlowDisk(40, 3000, 0.5, 4));
        for (String wrong : List.of("", "40", "mb=", "mb=-1", "mb=0", "gb=0.5", "speed=3", "mb=40,")) {
            assertThatThrownBy(() -> SlowDisk.parse(wrong))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("--disk");
        }
    }

    @Test
    void addsOnlyTheLatencyBelowBothLimits() {
        SlowDevice.Throttle throttle = new SlowDevice.Throttle(new SlowDisk(100, 1000, 2, 1));
        for (long nowNs = 0; nowNs < 1000 * MS; nowNs += 2 * MS) {
            assertThat(throttle.dueNs(nowNs, 4096)).isEqualTo(nowNs + 2 * MS);
        }
    }

    @Test
    void appliesTheStricterLimitAfterABurstOfATenthOfASecond() {
        assertThat(lastDueNs(1000, 4096)).isEqualTo((1000 - 100 + 2) * MS);
        assertThat(lastDueNs(1000, 200_000)).isEqualTo((2000 - 100 + 2) * MS);
    }

    private static long lastDueNs(int operations, int bytes) {
        SlowDevice.Throttle throttle = new SlowDevice.Throttle(new SlowDisk(100, 1000, 2, 1));
        long dueNs = 0;
        for (int i = 0; i < operations; i++) {
            dueNs = throttle.dueNs(0, bytes);
        }
        return dueNs;
    }

    @Test
    void refusesDisksThatThisMachineCannotProvide() {
        assertThatThrownBy(() -> SlowDisk.check(1_000_000)).hasMessageContaining("--disk");
    }

    @Test
    void storesAFileNoFasterThanItsLimit(@TempDir Path dir) throws Exception {
        assumeThat(SlowDisk.missing()).isEmpty();
        Path folder = Files.createDirectory(dir.resolve("disk"));
        Path file = folder.resolve("file");
        byte[] bytes = new byte[6_000_000];
        new Random(1).nextBytes(bytes);
        try (Cleanup cleanup = new Cleanup()) {
            new SlowDisk(20, 3000, 1, 1).mount(folder, cleanup);
            long startNs = System.nanoTime();
            Files.write(file, bytes);
            Programs.run("sync", file.toString());
            // Only a lower bound, which holds on any machine: 300 ms less the burst.
            assertThat(System.nanoTime() - startNs).isGreaterThan(200 * MS);
            Programs.run("dd", "if=" + file, "iflag=nocache", "count=0");
            assertThat(Files.readAllBytes(file)).isEqualTo(bytes);
        }
        assertThat(folder).isEmptyDirectory();
        assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain(dir.toString());
    }
}
