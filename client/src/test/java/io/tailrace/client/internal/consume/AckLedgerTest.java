// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.TestOptions;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class AckLedgerTest {

    private final AckLedger ledger = new AckLedger(10);

    @Test
    void anUnacknowledgedRecordHoldsTheCommitBack() {
        ledger.delivered(10);
        ledger.delivered(11);
        ledger.delivered(15); // compaction left a gap
        ledger.acknowledged(11);
        assertThat(ledger.isDirty()).isFalse();
        ledger.acknowledged(10);
        assertThat(ledger.position()).isEqualTo(15);
        ledger.acknowledged(15);
        assertThat(ledger.position()).isEqualTo(16);
    }

    @Test
    void acknowledgesAllRecordsBeforeOneWhichIsThenNoLongerOpen() {
        for (long offset = 10; offset < 14; offset++) {
            ledger.delivered(offset);
            ledger.begin();
        }
        ledger.acknowledged(13);
        Future<Void> idle = ledger.close();
        assertThat(ledger.acknowledgedUpTo(11)).isTrue();
        assertThat(ledger.position()).isEqualTo(12);
        assertThat(idle.isComplete()).isFalse();
        ledger.acknowledgedUpTo(12);
        assertThat(ledger.position()).isEqualTo(14);
        assertThat(idle.isComplete()).isTrue();
    }

    @Test
    void nothingIsCommittedTwice() {
        ledger.delivered(10);
        ledger.acknowledged(10);
        assertThat(ledger.isDirty()).isTrue();
        ledger.committed(11);
        assertThat(ledger.isDirty()).isFalse();
        ledger.acknowledged(10);
        assertThat(ledger.isDirty()).isFalse();
    }

    @Test
    void commitsTheLongestRunWithoutAGapInWhateverOrderRecordsAreDone() {
        long seed = TestOptions.seed();
        List<Long> offsets = new ArrayList<>();
        for (long offset = 10; offset < 2_000; offset += 1 + offset % 3) {
            offsets.add(offset);
            ledger.delivered(offset);
        }
        TreeSet<Long> open = new TreeSet<>(offsets);
        Collections.shuffle(offsets, new Random(seed));
        for (long offset : offsets) {
            ledger.acknowledged(offset);
            open.remove(offset);
            if (!open.isEmpty()) {
                assertThat(ledger.position()).as("seed %d", seed).isEqualTo(open.first());
            }
        }
        assertThat(ledger.position()).isGreaterThanOrEqualTo(2_000);
    }

    @Test
    void aPartitionIsFreeWhenItsRecordsInProgressAreAcknowledged() {
        ledger.delivered(10);
        ledger.delivered(11);
        assertThat(ledger.begin()).isTrue();
        Future<Void> free = ledger.close();
        assertThat(ledger.begin()).isFalse();
        assertThat(free.isComplete()).isFalse();
        assertThat(ledger.acknowledged(10)).isTrue();
        assertThat(free.succeeded()).isTrue();
        ledger.lose();
        assertThat(ledger.acknowledged(11)).isFalse();
        assertThat(ledger.isDirty()).isTrue(); // until the last commit
        assertThat(ledger.position()).isEqualTo(11);
    }

    @Test
    void reportsOnceARecordThatDelaysOthers() {
        ledger.delivered(10);
        ledger.delivered(11);
        assertThat(ledger.isStuck(0, 100)).isFalse();
        ledger.acknowledged(11);
        assertThat(ledger.isStuck(150, 100)).isTrue();
        assertThat(ledger.isStuck(300, 100)).isFalse();
    }

    @Test
    void aTransactionCommitsTheLongestRunIncludingItsOwnAcknowledgements() {
        AckLedger ledger = new AckLedger(5);
        for (long offset = 5; offset < 9; offset++) {
            ledger.delivered(offset);
            ledger.begin();
        }
        ledger.acknowledged(6);
        assertThat(ledger.positionWith(Set.of(7L))).isEqualTo(5);
        assertThat(ledger.positionWith(Set.of(5L, 7L))).isEqualTo(8);
        ledger.isInTransaction(true);
        ledger.acknowledged(5);
        assertThat(ledger.isDirty()).isFalse();
        ledger.isInTransaction(false);
        assertThat(ledger.isDirty()).isTrue();
        ledger.lose();
        assertThat(ledger.positionWith(Set.of(7L))).isNegative();
    }

    @Test
    void aBeginningThatTheGroupDoesNotKnowIsCommitted() {
        assertThat(new AckLedger(5, false).isDirty()).isTrue();
        assertThat(new AckLedger(5, true).isDirty()).isFalse();
    }
}
