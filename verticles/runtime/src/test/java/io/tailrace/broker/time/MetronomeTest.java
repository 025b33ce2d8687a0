// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MetronomeTest {

    @Test
    void longPeriodsEndWhereShortOnesDo() {
        for (long nowMs = 0; nowMs < 5_000; nowMs += 7) {
            assertThat((nowMs + Metronome.untilNextMs(nowMs, 1_000)) % 1_000).isZero();
            assertThat((nowMs + Metronome.untilNextMs(nowMs, 2_000)) % 2_000).isZero();
            assertThat(Metronome.untilNextMs(nowMs, 1_000)).isBetween(31L, 1_030L);
        }
    }

    @Test
    void nothingHappensTwiceWhereAClockIsALittleAhead() {
        assertThat(Metronome.untilNextMs(3_995, 2_000)).isEqualTo(2_005);
        assertThat(Metronome.untilNextMs(4_000, 2_000)).isEqualTo(2_000);
        assertThat(Metronome.untilNextMs(4_005, 2_000)).isEqualTo(1_995);
        assertThat(Metronome.untilNextMs(7, 1)).isEqualTo(1);
    }
}
