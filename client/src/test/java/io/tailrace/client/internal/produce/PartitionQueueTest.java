// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.produce.PartitionQueue.Batch;
import io.tailrace.client.internal.produce.PartitionQueue.Identity;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Test;

final class PartitionQueueTest {

    private static final Identity SOMEBODY = new Identity(7, (short) 0);

    private final PartitionQueue queue = new PartitionQueue(new TopicPartition("t", 0), 1_000);

    @Test
    void oneBatchIsOnItsWayAtATimeAndTheNextCountsOn() {
        queue.identify(SOMEBODY);
        add(3);
        assertThat(next().records()).hasSize(3);
        add(2);
        assertThat(queue.next(0)).isNull();
        queue.written();
        Batch second = next();
        assertThat(second.baseSequence()).isEqualTo(3);
        assertThat(second.records()).hasSize(2);
    }

    @Test
    void aBatchThatIsSentAgainIsTheSame() {
        queue.identify(SOMEBODY);
        add(3);
        Batch first = next();
        add(1);
        queue.again();
        assertThat(queue.next(99)).isSameAs(first);
    }

    @Test
    void aRefusedBatchLeavesNoGapInTheNumbers() {
        queue.identify(SOMEBODY);
        add(3);
        next();
        queue.refused();
        add(1);
        assertThat(next().baseSequence()).isZero();
    }

    @Test
    void recordsAfterALostBatchAreWrittenAsANewProducer() {
        queue.identify(SOMEBODY);
        add(3);
        next();
        queue.lost();
        add(1);
        assertThat(queue.next(0)).isNull();
        assertThat(queue.hasIdentity()).isFalse();
        queue.identify(new Identity(8, (short) 0));
        assertThat(next().identity().producerId()).isEqualTo(8);
    }

    @Test
    void theNextTransactionWaitsForItsIdentityAndCountsOn() {
        queue.identify(SOMEBODY);
        add(3);
        next();
        queue.written();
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
        Batch whole = next();
        assertThat(queue.split()).isTrue();
        Batch half = next();
        assertThat(half.records()).isEqualTo(whole.records().subList(0, 2));
        queue.written();
        assertThat(next().records()).isEqualTo(whole.records().subList(2, 4));
        queue.written();
        add(1);
        next();
        assertThat(queue.split()).isFalse();
    }

    @Test
    void aCancelledRecordIsLeftOutAsLongAsNoBrokerCanHaveIt() {
        queue.identify(SOMEBODY);
        Cancelled before = new Cancelled();
        add(1);
        queue.add(before.record);
        Cancelled waiting = new Cancelled();
        queue.add(waiting.record);
        before.isCancelled = true;
        assertThat(next().records()).hasSize(2).contains(waiting.record);
        queue.again(); // no connection
        waiting.isCancelled = true;
        assertThat(next().records()).hasSize(1);
        assertThat(queue.takeCancelled()).containsExactly(before.record, waiting.record);
        queue.written();

        Cancelled sent = new Cancelled();
        queue.add(sent.record);
        assertThat(next().baseSequence()).isEqualTo(1);
        queue.sent();
        queue.again();
        sent.isCancelled = true;
        assertThat(next().records()).containsExactly(sent.record);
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

    private Batch next() {
        Batch batch = queue.next(0);
        assertThat(batch).isNotNull();
        return batch;
    }

    private void add(int records) {
        for (int i = 0; i < records; i++) {
            queue.add(new Outgoing("t", null, 0, null, new byte[100], new Header[0]));
        }
    }
}
