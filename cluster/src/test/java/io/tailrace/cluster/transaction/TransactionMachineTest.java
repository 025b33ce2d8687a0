// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import static io.tailrace.cluster.transaction.TransactionHarness.FIRST;
import static io.tailrace.cluster.transaction.TransactionHarness.ID;
import static io.tailrace.cluster.transaction.TransactionHarness.RULES;
import static io.tailrace.cluster.transaction.TransactionHarness.SECOND;
import static io.tailrace.cluster.transaction.TransactionHarness.SHARED_EPOCH;
import static io.tailrace.cluster.transaction.TransactionHarness.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionAnswer.Ending;
import io.tailrace.cluster.transaction.TransactionAnswer.Found;
import java.util.Set;
import java.util.function.IntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TransactionMachineTest {

    private final TransactionHarness harness = new TransactionHarness();

    @Test
    void aProducerThatBeginsAnewHasTheSameIdAndAHigherEpoch() {
        assertThat(begin()).isEqualTo(new Begun(Errors.NONE, 100, (short) 0));
        assertThat(begin()).isEqualTo(new Begun(Errors.NONE, 100, (short) 1));
    }

    @Test
    void onlyANewTransactionalIdNeedsAFreshProducerId() {
        TransactionRequest.Begin withoutId =
                new TransactionRequest.Begin(TransactionHarness.ID, 1_000, -1, (short) -1, -1, 1);
        assertThat(harness.ask(withoutId, Begun.class).error()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

        begin();

        assertThat(harness.ask(withoutId, Begun.class)).isEqualTo(new Begun(Errors.NONE, 100, (short) 1));
    }

    @Test
    void commits() {
        Begun producer = begin();
        assertThat(add(producer, FIRST)).isEqualTo(Errors.NONE);
        assertThat(add(producer, SECOND)).isEqualTo(Errors.NONE);
        assertThat(end(producer, true)).isEqualTo(Errors.NONE);

        Transaction ending = harness.take().transactions().get(0);
        assertThat(ending.status()).isEqualTo(TransactionStatus.PREPARE_COMMIT);
        assertThat(ending.partitions()).containsExactlyInAnyOrder(FIRST, SECOND);
        assertThat(harness.told(ending)).isEqualTo(Errors.NONE);
        assertThat(harness.status()).isEqualTo(TransactionStatus.COMPLETE_COMMIT);
        assertThat(add(producer, FIRST)).isEqualTo(Errors.NONE);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
    }

    @Test
    void announcesNoEndBeforeItIsDurable() {
        Begun producer = begin();
        add(producer, FIRST);
        long taker = harness.send(new TransactionRequest.TakeEnding(Set.of()));
        harness.holdWrites(true);
        long end = harness.send(harness.endOf(producer, true, SHARED_EPOCH));
        assertThat(harness.isOpen(end)).isTrue();
        assertThat(harness.isOpen(taker)).isTrue();
        harness.commitNext();
        assertThat(harness.answer(end))
                .isEqualTo(new Ended(Errors.NONE, producer.producerId(), producer.producerEpoch()));
        assertThat(harness.answer(taker, Ending.class).transactions()).hasSize(1);
    }

    @Test
    void thatThePartitionsKnowIsWrittenTogetherWithTheNextTransaction() {
        Begun producer = commit(FIRST);
        int before = harness.writes();
        long told = harness.send(
                TransactionHarness.toldOf(harness.take().transactions().get(0)));
        assertThat(harness.isOpen(told)).isTrue();
        assertThat(harness.writes()).isEqualTo(before);
        assertThat(add(producer, FIRST)).isEqualTo(Errors.NONE);
        assertThat(harness.answer(told)).isEqualTo(new TransactionAnswer.Done(Errors.NONE));
        assertThat(harness.writes()).isEqualTo(before + 1);
    }

    @Test
    void theCompletionIsWrittenAtOnceIfARequestWaits() {
        commit(FIRST);
        int before = harness.writes();
        harness.send(TransactionHarness.toldOf(harness.take().transactions().get(0)));
        assertThat(harness.status()).isEqualTo(TransactionStatus.COMPLETE_COMMIT);
        assertThat(harness.writes()).isEqualTo(before + 1);
    }

    @Test
    void anEndThatTheLogRefusedIsNone() {
        Begun producer = begin();
        add(producer, FIRST);
        assertThat(harness.askInVain(harness.endOf(producer, true, SHARED_EPOCH), Errors.NOT_ENOUGH_REPLICAS))
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
        assertThat(harness.isOpen(harness.send(new TransactionRequest.TakeEnding(Set.of()))))
                .isTrue();
    }

    @Test
    void aTimeoutIsRepeatedIfTheLogRejectsTheAbort() {
        add(begin(), FIRST);
        harness.holdWrites(true);
        harness.advance(TIMEOUT_MS);

        assertAbortsAfterARejectedWrite();
    }

    @Test
    void aTimeoutIsRepeatedIfItFiredDuringACommitThatTheLogRejects() {
        Begun producer = begin();
        add(producer, FIRST);
        harness.holdWrites(true);
        harness.send(harness.endOf(producer, true, SHARED_EPOCH));
        harness.advance(TIMEOUT_MS);

        assertAbortsAfterARejectedWrite();
    }

    private void assertAbortsAfterARejectedWrite() {
        harness.failNext(Errors.NOT_ENOUGH_REPLICAS, false);
        harness.holdWrites(false);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
        harness.advance(TIMEOUT_MS);
        assertThat(harness.status()).isEqualTo(TransactionStatus.PREPARE_ABORT);
    }

    @Test
    void anIdIsBusyWhileItsMarkersAreWritten() {
        Begun producer = commit(FIRST);
        assertThat(add(producer, SECOND)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(producer, true)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(producer, false)).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(begin().error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
    }

    @Test
    void aRepeatedEndGetsTheSameAnswer() {
        Begun producer = begin();
        add(producer, FIRST);
        end(producer, false);
        harness.told(harness.take().transactions().get(0));
        assertThat(end(producer, false)).isEqualTo(Errors.NONE);
        assertThat(end(producer, true)).isEqualTo(Errors.INVALID_TXN_STATE);
    }

    @Test
    void aSecondProducerFencesTheFirstAndAbortsItsOpenTransaction() {
        Begun first = begin();
        add(first, FIRST);
        assertThat(begin().error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);

        Transaction ending = harness.take().transactions().get(0);
        assertThat(ending.status()).isEqualTo(TransactionStatus.PREPARE_ABORT);
        assertThat(ending.producerEpoch()).isGreaterThan(first.producerEpoch());
        harness.told(ending);

        Begun second = begin();
        assertThat(second.error()).isEqualTo(Errors.NONE);
        assertThat(second.producerId()).isEqualTo(first.producerId());
        assertThat(second.producerEpoch()).isGreaterThan(ending.producerEpoch());
        assertThat(add(first, FIRST)).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(end(first, true)).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(begin(first).error()).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(add(second, FIRST)).isEqualTo(Errors.NONE);
    }

    @Test
    void aProducerThatRecoversGetsTheNextEpochAndTheSameIfItAsksAgain() {
        Begun first = begin();
        Begun next = begin(first);
        assertThat(next).isEqualTo(new Begun(Errors.NONE, first.producerId(), (short) (first.producerEpoch() + 1)));
        assertThat(begin(first)).isEqualTo(next);
        assertThat(begin(next).producerEpoch()).isEqualTo((short) (next.producerEpoch() + 1));
        assertThat(begin(first).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @Test
    void aProducerThatRecoversFromWithinATransactionIsNotTakenForAnOldOne() {
        Begun first = begin();
        add(first, FIRST);
        assertThat(begin(first).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        harness.told(harness.take().transactions().get(0));
        Begun next = begin(first);
        assertThat(next.error()).isEqualTo(Errors.NONE);
        assertThat(next.producerEpoch()).isGreaterThan(first.producerEpoch());
    }

    @Test
    void whenTheEpochsAreUsedUpThereIsANewProducerId() {
        Begun producer = begin();
        while (producer.producerId() == 100) {
            assertThat(producer.producerEpoch()).isBetween((short) 0, Transaction.LAST_EPOCH);
            producer = begin();
        }
        assertThat(producer.producerEpoch()).isZero();
        assertThat(add(new Begun(Errors.NONE, 100, Transaction.LAST_EPOCH), FIRST))
                .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    }

    @Test
    void aProducerWithoutAnIdIsNobodysPredecessor() {
        begin();
        assertThat(add(new Begun(Errors.NONE, -1, (short) 0), FIRST)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        assertThat(add(new Begun(Errors.NONE, -1, Transaction.LAST_EPOCH), FIRST))
                .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    }

    @Test
    void abortsATransactionAfterItsTimeout() {
        Begun producer = begin();
        add(producer, FIRST);
        harness.advance(TIMEOUT_MS / 2);
        add(producer, SECOND);
        harness.advance(TIMEOUT_MS / 2 - 1);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
        harness.advance(1);
        assertThat(harness.status()).isEqualTo(TransactionStatus.PREPARE_ABORT);
        assertThat(harness.take().transactions()).hasSize(1);
        assertThat(end(producer, true)).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void aStepOfTheSystemClockNeitherShortensNorProlongsATransaction(long stepMs) {
        add(begin(), FIRST);
        harness.stepClock(stepMs);
        harness.advance(TIMEOUT_MS - 1);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
        harness.advance(1);
        assertThat(harness.status()).isEqualTo(TransactionStatus.PREPARE_ABORT);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void theNextCoordinatorToleratesAnotherClock(long aheadMs) {
        harness.advance(3_600_000);
        add(begin(), FIRST);
        TransactionHarness next = (TransactionHarness) harness.successor(aheadMs);
        next.advance(9_000);
        assertThat(next.status()).isEqualTo(TransactionStatus.ONGOING);
        next.advance(TIMEOUT_MS - 9_000);
        assertThat(next.status()).isEqualTo(TransactionStatus.PREPARE_ABORT);
    }

    @Test
    void aTimeoutHoldsForTheNextCoordinatorToo() {
        Begun producer = begin();
        add(producer, FIRST);
        TransactionHarness next = harness.successor();
        next.advance(TIMEOUT_MS);
        assertThat(next.status()).isEqualTo(TransactionStatus.PREPARE_ABORT);
    }

    @Test
    void theNextCoordinatorWritesTheMarkersThatTheLastOneDidNot() {
        commit(FIRST);
        TransactionHarness next = harness.successor();
        assertThat(next.ask(new TransactionRequest.TakeEnding(Set.of()), Ending.class)
                        .transactions())
                .extracting(Transaction::transactionalId)
                .containsExactly(ID);
        assertThat(next.replicated()).isEqualTo(harness.replicated());
    }

    @Test
    void handsOutNothingThatIsInHand() {
        commit(FIRST);
        assertThat(harness.isOpen(harness.send(new TransactionRequest.TakeEnding(Set.of(ID)))))
                .isTrue();
        assertThat(harness.take().transactions()).hasSize(1);
    }

    @Test
    void verifiesOnlyPartitionsOfTheOngoingTransaction() {
        Begun producer = begin();
        assertThat(verify(producer, FIRST)).isEqualTo(Errors.INVALID_TXN_STATE);
        add(producer, FIRST);
        assertThat(verify(producer, FIRST)).isEqualTo(Errors.NONE);
        assertThat(verify(producer, SECOND)).isEqualTo(Errors.INVALID_TXN_STATE);
        end(producer, true);
        assertThat(verify(producer, FIRST)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        harness.told(harness.take().transactions().get(0));
        assertThat(verify(producer, FIRST)).isEqualTo(Errors.INVALID_TXN_STATE);
    }

    @Test
    void forgetsUnusedIds() {
        Begun producer = begin();
        harness.advance(RULES.idExpirationMs() - RULES.expiryCheckMs());
        assertThat(harness.ask(new TransactionRequest.ListAll(), Found.class).transactions())
                .hasSize(1);
        harness.advance(2 * RULES.expiryCheckMs());
        assertThat(harness.ask(new TransactionRequest.ListAll(), Found.class).transactions())
                .isEmpty();
        assertThat(harness.successor().replicated()).isEqualTo(harness.replicated());
        assertThat(add(producer, FIRST)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    }

    // A client whose transactions share its epoch.

    private Begun begin() {
        return harness.begin();
    }

    private Begun begin(Begun has) {
        return harness.begin(has);
    }

    /** Commits a transaction without writing its marker yet. */
    private Begun commit(TopicPartition partition) {
        Begun producer = begin();
        add(producer, partition);
        end(producer, true);
        return producer;
    }

    private Errors add(Begun producer, TopicPartition partition) {
        return harness.add(producer, partition, SHARED_EPOCH);
    }

    private Errors verify(Begun producer, TopicPartition partition) {
        return harness.verify(producer, partition);
    }

    private Errors end(Begun producer, boolean commit) {
        return harness.end(producer, commit, SHARED_EPOCH).error();
    }

    @Test
    void idsCountAsMemoryUntilTheyExpireInSteps() {
        TransactionHarness many = new TransactionHarness();
        IntFunction<TransactionRequest> begin =
                id -> new TransactionRequest.Begin("id-" + id, 60_000, -1, (short) -1, id, 1);
        for (int id = 0; id < 4_500; id++) {
            many.send(begin.apply(id));
        }
        assertThat(many.coordinator().growth(begin.apply(0))).isEqualTo(Growth.NONE);
        assertThat(many.coordinator().growth(begin.apply(4_500))).isEqualTo(Growth.NEW_ENTRY);

        many.stepClock(TransactionHarness.RULES.idExpirationMs());
        many.advance(TransactionHarness.RULES.expiryCheckMs());
        assertThat(many.coordinator().heapBytes()).isBetween(2_500 * 280L, 2_500 * 300L);

        many.advance(10_000);
        assertThat(many.coordinator().heapBytes()).isZero();
    }
}
