// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.partitions.OverloadMonitor.Cause;
import io.tailrace.broker.partitions.OverloadMonitor.Overload;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OverloadMonitorTest {

    private double cpuLoad = 0.3;
    private long nowMs;
    private final OverloadMonitor monitor = new OverloadMonitor(() -> cpuLoad, 0);

    @Test
    void ignoresShortDelays() {
        monitor.delayed(2, 1_000);

        assertThat(endInterval()).isEmpty();
    }

    @Test
    void namesTheOneSlowFollowerUntilItKeepsUp() {
        monitor.delayed(2, 500);
        monitor.delayed(3, 9_000);

        assertThat(endInterval()).contains(new Overload(Cause.FOLLOWER, "node 3 copies records too slowly"));
        assertThat(endInterval()).isEmpty();
    }

    @Test
    void blamesNoFollowerWhileTheLocalDiskIsBusyToo() {
        monitor.delayed(3, 9_000);
        monitor.synced(7_500_000_000L);

        assertThat(endInterval().map(Overload::cause)).contains(Cause.DISK);
    }

    @Test
    void blamesTheCpuBeforeAnyReplica() {
        cpuLoad = 0.97;
        monitor.delayed(3, 9_000);

        assertThat(endInterval().map(Overload::cause)).contains(Cause.CPU);
    }

    @Test
    void distinguishesDisksFromTheNetworkByTheLocalSyncs() {
        monitor.delayed(2, 5_000);
        monitor.delayed(3, 4_000);
        assertThat(endInterval().map(Overload::cause)).contains(Cause.NETWORK);

        monitor.delayed(2, 5_000);
        monitor.delayed(3, 4_000);
        monitor.synced(9_000_000_000L);
        assertThat(endInterval().map(Overload::cause)).contains(Cause.DISK);

        monitor.delayed(LogMetrics.LOCAL_DISK, 9_000);
        assertThat(endInterval().map(Overload::cause)).contains(Cause.DISK);
    }

    private Optional<Overload> endInterval() {
        monitor.tick(nowMs + 1);
        nowMs += OverloadMonitor.INTERVAL_MS;
        monitor.tick(nowMs);
        return monitor.overload();
    }
}
