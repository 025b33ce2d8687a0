// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** One thing wrong each. */
class ShareLedgerTest {

    private final ShareLedger ledger = new ShareLedger();

    @Test
    void findsNothingWhereAllIsWell() {
        ledger.accepted(0);
        ledger.rejected(1);
        ledger.unsure(2);
        ledger.accepted(2);
        assertThat(ledger.faults(List.of(0L, 1L, 2L), List.of(1L))).isEmpty();
    }

    @Test
    void findsRecordsAcceptedTwice() {
        ledger.accepted(0);
        ledger.accepted(0);
        assertThat(ledger.faults(List.of(0L), List.of())).hasSize(1);
    }

    @Test
    void findsRecordsOutOfOrder() {
        assertThat(ledger.isLate("a", 1)).isFalse();
        assertThat(ledger.isLate("b", 0)).isFalse();
        assertThat(ledger.isLate("a", 1)).as("again").isFalse();
        assertThat(ledger.isLate("a", 0)).isTrue();
        ledger.outOfOrder(0);
        assertThat(ledger.faults(List.of(), List.of())).hasSize(1);
    }

    @Test
    void findsLostRecords() {
        assertThat(ledger.faults(List.of(0L), List.of())).hasSize(1);
    }

    @Test
    void findsDeadLettersThatAreMissingDoubledOrMadeUp() {
        ledger.rejected(0);
        ledger.rejected(1);
        ledger.accepted(2);
        assertThat(ledger.faults(List.of(0L, 1L, 2L), List.of(1L, 1L, 2L))).hasSize(3);
    }
}
