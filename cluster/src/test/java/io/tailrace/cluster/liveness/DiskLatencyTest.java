// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskLatencyTest {

    private final DiskLatency latency = new DiskLatency(Timeouts.DEFAULT);

    @Test
    void withdrawsWhileAProbeHangsAndReturnsAfterAQuickOne() {
        assertThat(latency.startProbe(0)).isTrue();
        assertThat(latency.shouldWithdraw(() -> true, 3_900)).isFalse();
        assertThat(latency.shouldWithdraw(() -> true, 4_000)).isTrue();
        assertThat(latency.startProbe(4_000)).isFalse();
        assertThat(latency.shouldWithdraw(() -> false, 9_000)).isTrue();

        latency.probed(10_000, 10_000);
        assertThat(latency.shouldWithdraw(() -> true, 10_000)).isTrue();

        assertThat(latency.startProbe(10_250)).isTrue();
        latency.probed(3, 10_253);
        assertThat(latency.shouldWithdraw(() -> true, 10_500)).isFalse();
    }

    @Test
    void remembersAStallForTheTimeoutOfADisk() {
        latency.startProbe(0);
        assertThat(latency.recentStallMs(0, 900)).isZero();
        assertThat(latency.recentStallMs(0, 12_000)).isEqualTo(12_000);
        latency.probed(12_000, 12_000);
        latency.startProbe(12_000);
        latency.probed(3, 12_003);

        assertThat(latency.recentStallMs(0, 16_000)).isEqualTo(12_000);
        assertThat(latency.recentStallMs(0, 16_001)).isZero();
    }

    @Test
    void reportsAStallOfMostVotersUpToTheLimit() {
        assertThat(latency.recentStallMs(12_000, 12_000)).isEqualTo(12_000);
        assertThat(latency.recentStallMs(60_000, 60_000)).isEqualTo(30_000);
    }

    @Test
    void staysIfTheOtherDisksAreNoBetter() {
        latency.startProbe(0);

        assertThat(latency.shouldWithdraw(() -> false, 60_000)).isFalse();
    }

    @Test
    void takesNeitherAPauseOfTheProcessNorOneSlowProbeForASlowDisk() {
        latency.startProbe(0);
        latency.probed(30_000, 500);

        assertThat(latency.currentMs(500)).isEqualTo(500);
        assertThat(latency.typicalMs()).isZero();
    }

    @Test
    void countsASharedStallOnlyFromWhenTheOtherDisksHaveRecovered() {
        latency.startProbe(0);
        for (long nowMs = 0; nowMs < 12_000; nowMs += Ping.INTERVAL_MS) {
            boolean areOthersHealthy = nowMs < 2_000 || nowMs > 9_000;
            assertThat(latency.shouldWithdraw(() -> areOthersHealthy, nowMs)).isFalse();
        }

        assertThat(latency.shouldWithdraw(() -> true, 12_000)).isTrue();
    }
}
