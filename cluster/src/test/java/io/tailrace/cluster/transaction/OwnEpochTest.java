// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import static io.tailrace.cluster.transaction.TransactionHarness.FIRST;
import static io.tailrace.cluster.transaction.TransactionHarness.OWN_EPOCH;
import static io.tailrace.cluster.transaction.TransactionHarness.SECOND;
import static io.tailrace.cluster.transaction.TransactionHarness.SHARED_EPOCH;
import static io.tailrace.cluster.transaction.TransactionHarness.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Transactions that have an epoch each (KIP-890), with the faults that Kafka had. */
final class OwnEpochTest {

    private TransactionHarness harness = new TransactionHarness();

    @Test
    void theAnswerHasTheEpochOfTheNextTransaction() {
        Begun producer = harness.begin();
        assertThat(harness.add(producer, FIRST, OWN_EPOCH)).isEqualTo(Errors.NONE);
        Ended ended = harness.end(producer, true, OWN_EPOCH);
        assertThat(ended).isEqualTo(new Ended(Errors.NONE, producer.producerId(), (short) 1));
        Transaction told = harness.tellPartitions();
        assertThat(told.producerEpoch()).as("of the markers").isEqualTo((short) 1);
        assertThat(told.raisesEpoch()).isTrue();
        assertThat(harness.add(next(ended), FIRST, OWN_EPOCH)).isEqualTo(Errors.NONE);
    }

    @Test
    void aLateRequestDoesNotTouchTheNextTransaction() {
        Begun first = harness.begin();
        harness.add(first, FIRST, OWN_EPOCH);
        Begun second = next(harness.end(first, true, OWN_EPOCH));
        harness.tellPartitions();
        harness.add(second, FIRST, OWN_EPOCH);
        assertThat(harness.end(first, true, OWN_EPOCH).error()).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(harness.add(first, SECOND, OWN_EPOCH)).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(harness.transaction().partitions()).containsExactly(FIRST);
    }

    /** The next transaction begins as soon as the last one has ended, without another request. */
    @Test
    void aTransactionWaitsWhileTheLastOneEnds() {
        Begun producer = harness.begin();
        harness.add(producer, FIRST, OWN_EPOCH);
        Begun next = next(harness.end(producer, true, OWN_EPOCH));
        long waiting = harness.send(TransactionHarness.addition(next, SECOND, OWN_EPOCH));
        long late = harness.send(TransactionHarness.addition(producer, SECOND, OWN_EPOCH));
        assertThat(harness.isOpen(waiting)).isTrue();
        assertThat(harness.answer(late)).isEqualTo(new Done(Errors.PRODUCER_FENCED));
        harness.tellPartitions();
        assertThat(harness.answer(waiting)).isEqualTo(new Done(Errors.NONE));
        assertThat(harness.transaction().partitions()).containsExactly(SECOND);
    }

    @Test
    void aRepeatedEndGetsTheSameAnswerFromAnotherCoordinatorToo() {
        Begun producer = harness.begin();
        harness.add(producer, FIRST, OWN_EPOCH);
        Ended ended = harness.end(producer, true, OWN_EPOCH);
        assertThat(harness.end(producer, true, OWN_EPOCH).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(harness.end(producer, false, OWN_EPOCH).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        harness = harness.successor();
        harness.tellPartitions();
        assertThat(harness.end(producer, true, OWN_EPOCH)).isEqualTo(ended);
        assertThat(harness.end(producer, false, OWN_EPOCH).error()).isEqualTo(Errors.INVALID_TXN_STATE);
    }

    /** A producer that aborts nothing right after a commit must not shut itself out (KAFKA-18464). */
    @Test
    void abortingNothingRightAfterACommitWaitsAndRaisesTheEpoch() {
        Begun producer = harness.begin();
        harness.add(producer, FIRST, OWN_EPOCH);
        Begun next = next(harness.end(producer, true, OWN_EPOCH));
        assertThat(harness.end(next, false, OWN_EPOCH).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        harness.tellPartitions();
        Ended aborted = harness.end(next, false, OWN_EPOCH);
        assertThat(aborted).isEqualTo(new Ended(Errors.NONE, producer.producerId(), (short) 2));
        assertThat(harness.status()).isEqualTo(TransactionStatus.COMPLETE_ABORT);
        assertThat(harness.end(next, false, OWN_EPOCH)).as("asked again").isEqualTo(aborted);
    }

    @Test
    void abortingNothingAtAllRaisesTheEpoch() {
        Begun producer = harness.begin();
        assertThat(harness.end(producer, false, OWN_EPOCH).producerEpoch()).isEqualTo((short) 1);
    }

    @Test
    void aCommitThatOvertakesItsRecordsIsAskedToComeAgain() {
        Begun producer = harness.begin();
        for (int i = 0; i < 3; i++) {
            assertThat(harness.end(producer, true, OWN_EPOCH).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
            assertThat(harness.add(producer, FIRST, OWN_EPOCH)).isEqualTo(Errors.NONE);
            Ended ended = harness.end(producer, true, OWN_EPOCH);
            assertThat(ended.error()).isEqualTo(Errors.NONE);
            harness.tellPartitions();
            producer = next(ended);
        }
    }

    @Test
    void aSecondCommitOfNothingGetsAnError() {
        Begun producer = harness.begin();
        assertThat(harness.end(producer, true, OWN_EPOCH).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(harness.end(producer, true, OWN_EPOCH).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(harness.end(producer, true, OWN_EPOCH).error()).isEqualTo(Errors.INVALID_TXN_STATE);
    }

    /** KAFKA-19367, KAFKA-20090, KAFKA-20310, KAFKA-18660. */
    @Test
    void aProducerGoesOnWhenItsEpochsAreUsedUp() {
        Begun producer = producerAt(32_760);
        Set<Long> ids = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            ids.add(producer.producerId());
            assertThat(producer.producerEpoch()).isBetween((short) 0, Transaction.LAST_EPOCH);
            assertThat(harness.add(producer, FIRST, OWN_EPOCH)).isEqualTo(Errors.NONE);
            Ended ended = harness.end(producer, i % 3 > 0, OWN_EPOCH);
            assertThat(ended.error()).isEqualTo(Errors.NONE);
            assertThat(harness.add(next(ended), SECOND, OWN_EPOCH)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
            harness = harness.successor(); // the coordinator moves in each transaction
            assertThat(harness.add(next(ended), SECOND, OWN_EPOCH)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
            Transaction told = harness.tellPartitions();
            assertThat(told.producerId()).isEqualTo(producer.producerId());
            assertThat(told.producerEpoch()).isEqualTo((short) (producer.producerEpoch() + 1));
            harness = harness.successor();
            assertThat(harness.end(producer, i % 3 > 0, OWN_EPOCH))
                    .as("asked again")
                    .isEqualTo(ended);
            producer = next(ended);
        }
        assertThat(ids).hasSize(2);
    }

    @Test
    void aProducerThatBeginsAnewWithTheLastEpochAsksAgainAnywhere() {
        Begun last = producerAt(Transaction.LAST_EPOCH);
        Begun next = harness.begin(last);
        assertThat(next.producerId()).isNotEqualTo(last.producerId());
        harness = harness.successor();
        assertThat(harness.begin(last)).isEqualTo(next);
        harness.add(next, FIRST, OWN_EPOCH);
        assertThat(harness.begin(last).error()).as("late").isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(harness.status()).isEqualTo(TransactionStatus.ONGOING);
    }

    @Test
    void aProducerThatIsShutOutOrTooSlowRaisesTheEpochOnce() {
        Begun first = harness.begin();
        harness.add(first, FIRST, OWN_EPOCH);
        harness.begin();
        assertThat(harness.tellPartitions().producerEpoch()).isEqualTo((short) 1);
        Begun second = harness.begin();
        assertThat(second.producerEpoch()).isEqualTo((short) 2);
        harness.add(second, FIRST, OWN_EPOCH);
        harness.advance(TIMEOUT_MS);
        assertThat(harness.tellPartitions().producerEpoch()).isEqualTo((short) 3);
        assertThat(harness.end(second, true, OWN_EPOCH).error()).isEqualTo(Errors.PRODUCER_FENCED);
        Ended aborted = harness.end(second, false, OWN_EPOCH);
        assertThat(harness.add(next(aborted), FIRST, OWN_EPOCH)).isEqualTo(Errors.NONE);
    }

    @Test
    void aProducerThatIsTooSlowWithTheLastEpochIsReplacedByOneWithANewId() {
        Begun last = producerAt(Transaction.LAST_EPOCH);
        harness.add(last, FIRST, OWN_EPOCH);
        harness.advance(TIMEOUT_MS);
        assertThat(harness.tellPartitions().producerEpoch()).isEqualTo(Short.MAX_VALUE);
        Begun next = harness.begin();
        assertThat(next.producerId()).isNotEqualTo(last.producerId());
        assertThat(next.producerEpoch()).isZero();
    }

    @Test
    void aProducerChangesItsProtocolAtAnyTransaction() {
        Begun producer = harness.begin();
        for (int i = 0; i < 10; i++) {
            boolean own = i % 2 == 0;
            assertThat(harness.add(producer, FIRST, own ? OWN_EPOCH : SHARED_EPOCH))
                    .isIn(Errors.NONE, Errors.CONCURRENT_TRANSACTIONS);
            assertThat(harness.add(producer, FIRST, own ? OWN_EPOCH : SHARED_EPOCH))
                    .isEqualTo(Errors.NONE);
            Ended ended = harness.end(producer, true, own ? OWN_EPOCH : SHARED_EPOCH);
            assertThat(ended.producerEpoch()).isEqualTo((short) (producer.producerEpoch() + (own ? 1 : 0)));
            assertThat(harness.tellPartitions().raisesEpoch()).isEqualTo(own);
            producer = next(ended);
        }
    }

    private Begun producerAt(int epoch) {
        harness = TransactionHarness.withProducer(7, epoch);
        return new Begun(Errors.NONE, 7, (short) epoch);
    }

    private static Begun next(Ended ended) {
        return new Begun(ended.error(), ended.producerId(), ended.producerEpoch());
    }
}
