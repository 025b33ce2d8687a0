// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class JournalBypassTest {

    private static final int BATCH_BYTES = 16 << 10;

    private final JournalBypass bypass = new JournalBypass(JournalPolicy.DEFAULT);
    private boolean syncsTogether = true;
    private int changes;

    @Test
    void tinyAppendsStayInTheJournalHoweverManyShareASync() {
        rounds(1_000, 1, 600);
        rounds(1_000, 50, 600);
        rounds(1_000, 2_000, 4_000);

        assertThat(changes).isZero();
    }

    /** A producer with five requests in flight gets no more through by waiting longer for each. */
    @Test
    void fullBatchesOfFewPartitionsStayInTheJournal() {
        rounds(1_000, 1, 5 * BATCH_BYTES);
        rounds(1_000, 6, BATCH_BYTES);

        assertThat(changes).isZero();
    }

    @Test
    void largeRoundsBypassTheJournalUntilTheLoadFalls() {
        rounds(30, 12, 3 * BATCH_BYTES);
        assertThat(bypass.isOn()).isTrue();

        rounds(30, 1, 600);
        assertThat(bypass.isOn()).isFalse();
    }

    @Test
    void segmentsCostMoreIfEachNeedsItsOwnSync() {
        syncsTogether = false;

        rounds(1_000, 12, 3 * BATCH_BYTES);
        assertThat(changes).isZero();

        rounds(30, 12, 6 * BATCH_BYTES);
        assertThat(bypass.isOn()).isTrue();
    }

    @Test
    void aLargeAppendTakesFullBatchesAlongButNotTinyOnes() {
        for (int i = 0; i < 1_000; i++) {
            bypass.addLarge();
            rounds(1, 10, 600);
        }
        assertThat(changes).isZero();

        for (int i = 0; i < 200; i++) {
            bypass.addLarge();
            rounds(1, 2, 2 * BATCH_BYTES);
        }
        assertThat(bypass.isOn()).isTrue();
    }

    @Test
    void stallsOfTheDiskChangeNothing() {
        for (int i = 0; i < 100; i++) {
            rounds(2, 12, 5 << 20);
            rounds(20, 1, BATCH_BYTES);
        }

        assertThat(changes).isZero();
    }

    @Test
    void aLoadAtTheBreakEvenPointRarelyChangesTheDecision() {
        Random random = new Random(1);
        assertThat(JournalPolicy.DEFAULT.directSaving(16 * BATCH_BYTES, 8, false, true))
                .isZero();

        for (int i = 0; i < 10_000; i++) {
            rounds(1, 8, BATCH_BYTES + random.nextInt(2 * BATCH_BYTES));
        }

        assertThat(changes).isLessThan(10);
    }

    private void rounds(int count, int logs, int bytesPerLog) {
        for (int round = 0; round < count; round++) {
            boolean wasOn = bypass.isOn();
            for (int log = 0; log < logs; log++) {
                bypass.addSmall(bytesPerLog, true);
            }
            bypass.endRound(syncsTogether);
            changes += bypass.isOn() == wasOn ? 0 : 1;
        }
    }
}
