// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SendRateTest {

    private final SendRate rate = new SendRate(0);
    private long nowMs;

    @Test
    void frequentOverlappingSendsLingerForAsLongAsTheyKeepComing() {
        assertThat(lingersWithin(20, 1, 20)).isTrue();
        for (int i = 0; i < 100; i++) {
            assertThat(waitOnce(i % 2 == 0 ? 20 : 0)).isTrue();
        }
    }

    @Test
    void aSenderThatAwaitsEachResultNeverLingers() {
        assertThat(lingersWithin(10_000, 1, 0)).isFalse();
    }

    @Test
    void fewSendsNeverLinger() {
        assertThat(lingersWithin(10_000, 2, 1)).isFalse();
    }

    @Test
    void burstsThatAreBatchesAlreadyNeverLinger() {
        assertThat(lingersWithin(10_000, 10, 1_000)).isFalse();
    }

    @Test
    void lingeringEndsAfterTwoSilentProbes() {
        assertThat(lingersWithin(20, 1, 20)).isTrue();
        assertThat(waitOnce(0)).isTrue();
        assertThat(waitOnce(0)).isFalse();
    }

    @Test
    void sendersWithAFixedNumberInFlightWaitForLessThanOnePercentOfTheTime() {
        long waitedMs = 0;
        while (nowMs < 60_000) {
            assertThat(lingersWithin(10_000, 1, 64)).isTrue();
            do {
                waitedMs += SendRate.WAIT_MS;
            } while (waitOnce(0));
        }
        assertThat(waitedMs).isLessThan(nowMs / 100);
    }

    /** Sends a request after each pause, until lingering begins or the time is over. */
    private boolean lingersWithin(long limitMs, int pauseMs, int overlappingRecords) {
        for (long endMs = nowMs + limitMs; nowMs < endMs; ) {
            nowMs += pauseMs;
            add(overlappingRecords);
            if (rate.addRequests(nowMs)) {
                return true;
            }
        }
        return false;
    }

    private boolean waitOnce(int recordsDuringProbe) {
        add(64);
        rate.startProbe();
        add(recordsDuringProbe);
        nowMs += SendRate.WAIT_MS;
        return rate.endProbe(nowMs);
    }

    private void add(int records) {
        IntStream.range(0, records).forEach(i -> rate.addOverlappingRecord());
    }
}
