// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.produce.PartitionQueue.Batch;
import io.tailrace.client.internal.produce.PartitionQueue.Identity;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

final class PartitionQueueTest {

    private static final Identity SOMEBODY = new Identity(7, (short) 0);

    private static final long DELIVERY_TIMEOUT_MS = 100;

    /** The number of records that fit into a batch. */
    private static final int FULL = 7;

    private final List<Throwable> renounced = new ArrayList<>();
    private final PartitionQueue queue =
            new PartitionQueue(new TopicPartition("t", 0), 1_000, DELIVERY_TIMEOUT_MS, renounced::add);

    @Test
    void aSmallBatchWaitsForTheOneInFlightAndContinuesItsSequence() {
        queue.identify(SOMEBODY);
        add(3);
        Batch first = next();
        assertThat(first.records()).hasSize(3);
        add(2);
        assertThat(queue.next(0)).isNull();
        queue.acknowledged(first);
        Batch second = next();
        assertThat(second.baseSequence()).isEqualTo(3);
        assertThat(second.records()).hasSize(2);
        add(FULL - 1);
        assertThat(queue.next(0)).isNull();
    }

    @Test
    void fiveFullBatchesAreInFlightOnceTheBrokerKnowsTheProducer() {
        queue.identify(SOMEBODY);
        add(10 * FULL);
        Batch first = next();
        assertThat(queue.next(0)).isNull();
        queue.acknowledged(first);
        assertThat(Stream.generate(this::next).limit(5))
                .extracting(Batch::baseSequence)
                .containsExactly(7, 14, 21, 28, 35);
        assertThat(queue.next(0)).isNull();
    }

    @Test
    void aLingeringBatchWaitsUntilItIsFullOrTheLingerEnds() {
        queue.identify(SOMEBODY);
        queue.add(new Outgoing("t", null, 0, null, new byte[100], new Header[0]), true);
        assertThat(queue.next(0)).isNull();
        add(FULL);
        queue.acknowledged(next());
        assertThat(queue.next(0)).isNull();
        queue.endLinger();
        assertThat(next().records()).hasSize(1);
    }

    @Test
    void anIdleProducerStartsWithOneBatchAgain() {
        queue.identify(SOMEBODY);
        add(1);
        queue.acknowledged(next());
        add(3 * FULL);
        next();
        assertThat(queue.next(0)).isNull();
    }

    @Test
    void aBatchThatIsSentAgainIsTheSame() {
        queue.identify(SOMEBODY);
        add(3);
        Batch first = next();
        add(1);
        queue.again(first);
        assertThat(queue.next(99)).isSameAs(first);
    }

    @Test
    void aRejectedBatchLeavesNoGapInTheSequence() {
        queue.identify(SOMEBODY);
        add(3);
        queue.rejected(sent(), Errors.INVALID_RECORD, null);
        add(1);
        assertThat(next().baseSequence()).isZero();
        assertThat(renounced).isEmpty();
    }

    @Test
    void aRejectedRetryDoesNotPassOnASequenceThatMayBeStored() {
        queue.identify(SOMEBODY);
        add(1);
        queue.again(sent()); // the response is lost
        queue.rejected(sent(), Errors.TOPIC_AUTHORIZATION_FAILED, null);
        assertThat(queue.hasIdentity()).isFalse();
        assertThat(renounced).hasSize(1);
    }

    @Test
    void theBatchesBehindARejectedOneTakeItsSequence() {
        List<Batch> both = twoInFlight();
        queue.rejected(both.get(0), Errors.INVALID_RECORD, null);
        queue.rejected(both.get(1), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, null);
        assertThat(queue.pollFailure()).isNull();
        queue.rejected(sent(), Errors.INVALID_RECORD, null);
        assertThat(queue.pollFailure().records()).isEqualTo(both.get(0).records());
        assertThat(queue.pollFailure()).isNull();
        Batch moved = next();
        assertThat(moved.records()).isEqualTo(both.get(1).records());
        assertThat(moved.baseSequence()).isEqualTo(both.get(0).baseSequence());
    }

    @Test
    void aBatchThatMayBeStoredFailsWithAnErrorOfItsOwnBehindARejectedOne() {
        twoInFlight().forEach(queue::again); // the connection has closed
        queue.rejected(sent(), Errors.INVALID_RECORD, null);
        assertThat(queue.pollFailure().cause()).isInstanceOf(InvalidRecordException.class);
        assertThat(queue.pollFailure().cause()).isInstanceOf(OutOfOrderSequenceException.class);
        assertThat(renounced).singleElement().isInstanceOf(OutOfOrderSequenceException.class);
    }

    @Test
    void recordsAfterAnExpiredBatchAreWrittenAsANewProducer() {
        queue.identify(SOMEBODY);
        add(3);
        queue.again(sent());
        add(1);
        assertThat(queue.next(DELIVERY_TIMEOUT_MS + 1)).isNull();
        assertThat(queue.pollFailure().cause()).isInstanceOf(TimeoutException.class);
        assertThat(renounced).hasSize(1);
        assertThat(queue.next(0)).isNull();
        assertThat(queue.hasIdentity()).isFalse();
        queue.identify(new Identity(8, (short) 0));
        assertThat(next().identity().producerId()).isEqualTo(8);
    }

    @Test
    void theNextTransactionWaitsForItsIdentityAndCountsOn() {
        queue.identify(SOMEBODY);
        add(3);
        queue.acknowledged(next());
        queue.identifyAgain();
        add(1);
        assertThat(queue.next(0)).isNull();
        queue.identify(SOMEBODY);
        assertThat(next().baseSequence()).isEqualTo(3);
    }

    @Test
    void aBatchThatIsTooLargeIsHalvedInOrder() {
        queue.identify(SOMEBODY);
        add(4);
        Batch whole = sent();
        queue.rejected(whole, Errors.MESSAGE_TOO_LARGE, null);
        for (int from : new int[] {0, 2}) {
            Batch half = next();
            assertThat(half.records()).isEqualTo(whole.records().subList(from, from + 2));
            assertThat(half.baseSequence()).isEqualTo(from);
            queue.acknowledged(half);
        }
        assertThat(queue.pollFailure()).isNull();
        add(1);
        queue.rejected(sent(), Errors.MESSAGE_TOO_LARGE, null);
        assertThat(queue.pollFailure().records()).hasSize(1);
    }

    @Test
    void theHalvesOfABatchThatMayBeStoredDoNotPassOnTheirSequence() {
        queue.identify(SOMEBODY);
        add(2);
        queue.again(sent()); // the response is lost, and the topic's limit is lowered
        queue.rejected(sent(), Errors.MESSAGE_TOO_LARGE, null);
        queue.rejected(sent(), Errors.MESSAGE_TOO_LARGE, null);
        assertThat(queue.hasIdentity()).isFalse();
        assertThat(renounced).hasSize(1);
    }

    @Test
    void aCancelledRecordIsLeftOutAsLongAsNoBrokerCanHaveIt() {
        queue.identify(SOMEBODY);
        Cancelled before = new Cancelled();
        add(1);
        queue.add(before.record, false);
        Cancelled waiting = new Cancelled();
        queue.add(waiting.record, false);
        before.isCancelled = true;
        Batch unsent = next();
        assertThat(unsent.records()).hasSize(2).contains(waiting.record);
        queue.again(unsent); // no connection
        waiting.isCancelled = true;
        Batch rest = next();
        assertThat(rest.records()).hasSize(1);
        assertThat(queue.pollFailure().records()).containsExactly(before.record);
        assertThat(queue.pollFailure().records()).containsExactly(waiting.record);
        queue.acknowledged(rest);

        Cancelled late = new Cancelled();
        queue.add(late.record, false);
        Batch sent = sent();
        assertThat(sent.baseSequence()).isEqualTo(1);
        queue.again(sent);
        late.isCancelled = true;
        assertThat(next().records()).containsExactly(late.record);
    }

    private static final class Cancelled implements Outgoing.Receipt {

        private final Outgoing record = new Outgoing("t", null, 0, null, new byte[100], new Header[0]);
        private boolean isCancelled;

        Cancelled() {
            record.setReceipt(this);
        }

        @Override
        public void written(RecordMetadata where) {}

        @Override
        public void failed(Throwable cause) {}

        @Override
        public boolean isCancelled() {
            return isCancelled;
        }
    }

    private List<Batch> twoInFlight() {
        queue.identify(SOMEBODY);
        add(3 * FULL + 1);
        queue.acknowledged(sent());
        return List.of(sent(), sent());
    }

    private Batch sent() {
        Batch batch = next();
        batch.sent();
        return batch;
    }

    private Batch next() {
        Batch batch = queue.next(0);
        assertThat(batch).isNotNull();
        return batch;
    }

    private void add(int records) {
        for (int i = 0; i < records; i++) {
            queue.add(new Outgoing("t", null, 0, null, new byte[100], new Header[0]), false);
        }
    }
}
