// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseGrantsTest {

    private static final long MINUTE_MS = 60_000;

    private final LeaseGrants grants = new LeaseGrants(Timeouts.DEFAULT);
    private long nowMs;

    @Test
    void reportsAPunctualNodeAtTheTimeoutAndAfterItsLease() {
        long leaseMs = pingFor(2 * MINUTE_MS);

        assertThat(grants.missing(nowMs + leaseMs)).isEmpty();
        assertThat(grants.missing(nowMs + 1_500)).isEqualTo(Map.of(2, 20L));
    }

    @Test
    void waitsLongerForANewProcess() {
        pingFor(1_000);

        assertThat(grants.missing(nowMs + 2_800)).isEmpty();
        assertThat(grants.missing(nowMs + 3_000)).containsKey(2);
    }

    @Test
    void waitsLongerAfterALatePingUntilPingsArePunctualAgain() {
        pingFor(2 * MINUTE_MS);
        nowMs += 700;
        pingFor(1_000);
        assertThat(grants.missing(nowMs + 2_000)).isEmpty();

        pingFor(MINUTE_MS);
        assertThat(grants.missing(nowMs + 1_500)).containsKey(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1_700, 4_000, 8_000})
    void reportsARecurringPauseOnceAndForgetsItAfterAnHour(long pauseMs) {
        for (int pause = 0; pause < 5; pause++) {
            pingFor(50 * MINUTE_MS);
            nowMs += pauseMs;
            assertThat(grants.missing(nowMs + 2 * Ping.INTERVAL_MS)).hasSize(pause == 0 ? 1 : 0);
        }
        assertThat(grants.pausesMs(nowMs)).containsOnlyKeys(2);

        pingFor(61 * MINUTE_MS);
        assertThat(grants.missing(nowMs + 1_500)).containsKey(2);
        assertThat(grants.pausesMs(nowMs)).isEmpty();
    }

    @Test
    void learnsNothingFromAnOutage() {
        pingFor(2 * MINUTE_MS);
        nowMs += MINUTE_MS;
        pingFor(1_000);

        assertThat(grants.missing(nowMs + 1_500)).containsKey(2);
    }

    @Test
    void learnsNothingFromARestart() {
        grants.grant(ping(10, 0), nowMs);
        nowMs += 5_000;
        pingFor(2 * MINUTE_MS);

        assertThat(grants.missing(nowMs + 1_500)).containsKey(2);
    }

    @Test
    void keepsAGrantFromBeforeItsOwnRestart() {
        grants.grant(ping(20, 7_000), nowMs);

        assertThat(grants.missing(nowMs + 7_300)).isEmpty();
    }

    @Test
    void reportsAWithdrawnNodeAtOnce() {
        pingFor(1_000);

        assertThat(grants.grant(new Ping(2, 20, true), nowMs)).isZero();
        assertThat(grants.missing(nowMs)).containsKey(2);
    }

    /** Pings in every second round, as a healthy node does. Returns the last lease. */
    private long pingFor(long durationMs) {
        long leaseMs = 0;
        for (long endMs = nowMs + durationMs; nowMs < endMs; ) {
            nowMs += 2 * Ping.INTERVAL_MS;
            leaseMs = grants.grant(ping(20, Math.max(0, leaseMs - 2 * Ping.INTERVAL_MS)), nowMs);
        }
        return leaseMs;
    }

    private static Ping ping(long brokerEpoch, long heldMs) {
        return new Ping(2, brokerEpoch, false, true, Ping.VERSION, heldMs, 0, List.of());
    }
}
