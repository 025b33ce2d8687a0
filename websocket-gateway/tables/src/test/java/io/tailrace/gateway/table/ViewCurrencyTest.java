// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ViewCurrencyTest {

    private final ViewCurrency view = new ViewCurrency();

    @Test
    void aViewIsCurrentFromTheEndThatItsLeaderHasConfirmed() {
        view.onNotCurrent(1, 0);
        assertThat(view.isCurrentAt(10)).isFalse();

        view.onCurrent(10, 1, 1_000);
        assertThat(view.isCurrentAt(9)).isFalse();
        assertThat(view.isCurrentAt(10)).isTrue();
    }

    @Test
    void theSameLeaderEndsThatAtOnce() {
        view.onCurrent(10, 1, 0);
        view.onNotCurrent(1, 1);

        assertThat(view.isCurrentAt(10)).isFalse();
    }

    @Test
    void aNewLeaderHasThreeSecondsFromTheLastConfirmation() {
        view.onCurrent(10, 1, 0);
        view.onNotCurrent(2, 1_000);
        view.onNotCurrent(3, 3_000);
        assertThat(view.isCurrentAt(10)).isTrue();

        view.onNotCurrent(4, 3_001);
        assertThat(view.isCurrentAt(10)).isFalse();
    }
}
