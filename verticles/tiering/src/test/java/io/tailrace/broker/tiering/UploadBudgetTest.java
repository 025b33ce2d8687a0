// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UploadBudgetTest {
    private final UploadBudget budget = new UploadBudget(0);

    @Test
    void anUploadDelaysTheNextOneAndIdleTimeEarnsNoCredit() {
        assertThat(budget.delayMs(1_000, 0)).isZero();
        budget.charge(3_000, 60_000);

        assertThat(budget.delayMs(1_000, 61_000)).isEqualTo(2_000);
        assertThat(budget.delayMs(1_000, 63_000)).isZero();
    }

    @Test
    void aRaisedRateAppliesToTheRemainingDebt() {
        assertThat(budget.delayMs(1_000, 0)).isZero();
        budget.charge(64_001_000, 0);

        assertThat(budget.delayMs(32_000_000, 1_000)).isEqualTo(2_000);
        assertThat(budget.delayMs(Long.MAX_VALUE, 1_000)).isZero();
    }

    @Test
    void aNewLimitDoesNotChargeEarlierUploads() {
        assertThat(budget.delayMs(Long.MAX_VALUE, 0)).isZero();
        budget.charge(64 << 20, 0);

        assertThat(budget.delayMs(1, 1)).isZero();
    }
}
