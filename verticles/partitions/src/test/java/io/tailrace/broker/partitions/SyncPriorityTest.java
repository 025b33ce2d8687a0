// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SyncPriorityTest {

    private static final long MS = 1_000_000;

    private boolean hasSyncs;
    private final SyncPriority priority = new SyncPriority(new LogMetrics() {
        @Override
        public boolean hasRecentSyncs() {
            return hasSyncs;
        }
    });

    @Test
    void pausesOnlyAfterASlowStepBesideProducers() {
        assertThat(priority.pauseNanos(40 * MS)).isZero();

        hasSyncs = true;
        assertThat(priority.pauseNanos(MS / 2)).isZero();
        assertThat(priority.pauseNanos(40 * MS)).isEqualTo(10 * MS);
        assertThat(priority.pauseNanos(5_000 * MS)).isEqualTo(50 * MS);
    }

    @Test
    void theLongerOfThrottleAndYieldApplies() {
        hasSyncs = true;

        assertThat(priority.pauseMs(40 * MS, 1_000, 10_000)).isEqualTo(60);
        assertThat(priority.pauseMs(40 * MS, 1_000, Double.MAX_VALUE)).isEqualTo(10);
    }
}
