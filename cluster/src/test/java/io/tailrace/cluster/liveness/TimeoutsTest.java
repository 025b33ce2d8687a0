// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TimeoutsTest {

    @Test
    void theDefaultKeepsAConfiguredSession() {
        assertThat(Timeouts.DEFAULT.sessionMs(2_000)).isEqualTo(2_000);
    }

    @Test
    void oneSettingMakesEveryDetectionOutlastAPause() {
        Timeouts patient = new Timeouts(6_000);

        assertThat(patient.electionMs()).isEqualTo(8_000);
        assertThat(patient.linkMs()).isEqualTo(12_000);
        assertThat(patient.diskMs()).isEqualTo(16_000);
        assertThat(patient.sessionMs(6_000)).isEqualTo(24_000);
        assertThat(patient.sessionMs(60_000)).isEqualTo(60_000);
    }
}
