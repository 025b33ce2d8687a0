// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;

class LeaseGrantsTest {

    private static final Ping PING = new Ping(2, 20, false, false);
    private static final IntToLongFunction NO_MEMBER = node -> Long.MAX_VALUE;

    private final LeaseGrants grants = new LeaseGrants(1_000, 3_000);
    private long nowMs;

    @Test
    void reportsAPunctualNodeASecondAfterItsLastPingAndAfterItsLease() {
        long leaseMs = pingFor(180_000);

        assertThat(grants.missing(nowMs + leaseMs, NO_MEMBER)).isEmpty();
        assertThat(grants.missing(nowMs + 1_000, NO_MEMBER)).isEqualTo(Map.of(2, 20L));
    }

    @Test
    void aPingAfterASkippedRoundIsNotLate() {
        while (nowMs < 180_000) {
            nowMs += 2 * Ping.INTERVAL_MS;
            grants.grant(new Ping(2, 20, false, true), nowMs);
        }

        assertThat(grants.missing(nowMs + 1_000, NO_MEMBER)).containsKey(2);
    }

    @Test
    void waitsLongerForANewProcess() {
        pingFor(1_000);

        assertThat(grants.missing(nowMs + 2_000, NO_MEMBER)).isEmpty();
        assertThat(grants.missing(nowMs + 3_000, NO_MEMBER)).containsKey(2);
    }

    @Test
    void waitsLongerAfterALatePingUntilPingsArePunctualAgain() {
        pingFor(180_000);
        nowMs += 700;
        pingFor(1_000);
        assertThat(grants.missing(nowMs + 2_000, NO_MEMBER)).isEmpty();

        pingFor(180_000);
        assertThat(grants.missing(nowMs + 1_000, NO_MEMBER)).containsKey(2);
    }

    @Test
    void learnsNothingFromAnOutage() {
        pingFor(180_000);
        nowMs += 60_000;
        pingFor(1_000);

        assertThat(grants.missing(nowMs + 1_000, NO_MEMBER)).containsKey(2);
    }

    @Test
    void givesANodeThatTheMembershipStillHearsTheLongestTimeout() {
        pingFor(180_000);

        assertThat(grants.missing(nowMs + 2_900, node -> 400)).isEmpty();
        assertThat(grants.missing(nowMs + 3_000, node -> 400)).containsKey(2);
    }

    @Test
    void reportsAWithdrawnNodeAtOnce() {
        pingFor(1_000);

        assertThat(grants.grant(new Ping(2, 20, true, false), nowMs)).isZero();
        assertThat(grants.missing(nowMs, node -> 0)).containsKey(2);
    }

    /** Returns the last lease. */
    private long pingFor(long durationMs) {
        long leaseMs = 0;
        for (long endMs = nowMs + durationMs; nowMs < endMs; ) {
            nowMs += Ping.INTERVAL_MS;
            leaseMs = grants.grant(PING, nowMs);
        }
        return leaseMs;
    }
}
