// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorHarness;
import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionAnswer.Ending;
import io.tailrace.cluster.transaction.TransactionAnswer.Found;
import io.tailrace.cluster.transaction.TransactionMachine.Decided;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** A transaction coordinator, with the requests of one transactional id's producers and of the host that writes markers. */
final class TransactionHarness extends CoordinatorHarness<TransactionRequest, TransactionAnswer, Decided> {

    static final String ID = "orders";
    static final int TIMEOUT_MS = 60_000;
    static final TopicPartition FIRST = new TopicPartition("t", 0);
    static final TopicPartition SECOND = new TopicPartition("t", 1);
    static final TransactionSettings RULES = new TransactionSettings(7 * 86_400_000L, 3_600_000);
    static final Protocol OWN_EPOCH = new Protocol.OwnEpoch();

    /** The connection of a client that never loses one. */
    static final Protocol SHARED_EPOCH = new Protocol.SharedEpoch(1);

    private static final Begun NOBODY = new Begun(Errors.NONE, -1, (short) -1);

    private long freshProducerId = 100;

    TransactionHarness() {
        this(List.of(), 1_000_000);
    }

    private TransactionHarness(List<CoordinatorEvent.Entry> log, long nowMs) {
        super(TransactionRecords.codec(), journal -> new TransactionMachine(RULES, journal), log, nowMs);
    }

    /** Of a coordinator that finds a producer with this epoch in its log. */
    static TransactionHarness withProducer(long producerId, int epoch) {
        Transaction idle =
                Transaction.begun(ID, producerId, (short) epoch, TIMEOUT_MS, Transaction.Succession.NONE, 1_000_000);
        return new TransactionHarness(
                List.of(new CoordinatorEvent.Stored(TransactionRecords.written(idle), Batch.NO_PRODUCER_ID)),
                1_000_000);
    }

    @Override
    protected TransactionHarness over(List<CoordinatorEvent.Entry> log, long nowMs) {
        TransactionHarness next = new TransactionHarness(log, nowMs);
        next.freshProducerId = freshProducerId;
        return next;
    }

    @Override
    public TransactionHarness successor() {
        return (TransactionHarness) super.successor();
    }

    @Override
    public String replicated() {
        return state().toString();
    }

    Begun begin() {
        return begin(NOBODY);
    }

    Begun begin(Begun has) {
        return begin(has, 1);
    }

    Begun begin(Begun has, long connectionId) {
        return ask(
                new TransactionRequest.Begin(
                        ID, TIMEOUT_MS, has.producerId(), has.producerEpoch(), freshProducerId++, connectionId),
                Begun.class);
    }

    /** Waits for as long as the coordinator lets it. */
    Errors add(Begun producer, TopicPartition partition, Protocol protocol) {
        long ticket = send(addition(producer, partition, protocol));
        if (isOpen(ticket)) {
            advance(WaitingAdds.MAX_WAIT_MS);
        }
        return answer(ticket, Done.class).error();
    }

    static TransactionRequest addition(Begun producer, TopicPartition partition, Protocol protocol) {
        return new TransactionRequest.Add(
                ID, producer.producerId(), producer.producerEpoch(), Set.of(partition), protocol);
    }

    Errors verify(Begun producer, TopicPartition partition) {
        return ask(
                        new TransactionRequest.Verify(
                                ID, producer.producerId(), producer.producerEpoch(), Set.of(partition)),
                        Done.class)
                .error();
    }

    Ended end(Begun producer, boolean commit, Protocol protocol) {
        return ask(endOf(producer, commit, protocol), Ended.class);
    }

    TransactionRequest endOf(Begun producer, boolean commit, Protocol protocol) {
        return new TransactionRequest.End(
                ID,
                producer.producerId(),
                producer.producerEpoch(),
                commit,
                protocol,
                TransactionRequest.End.exhaustsEpoch(producer.producerEpoch()) ? freshProducerId++ : -1);
    }

    Ending take() {
        return ask(new TransactionRequest.TakeEnding(Set.of()), Ending.class);
    }

    /** Waits until the coordinator has written it down, for which it has time. */
    Errors told(Transaction ending) {
        long ticket = send(toldOf(ending));
        if (isOpen(ticket)) {
            advance(1_000);
        }
        return answer(ticket, Done.class).error();
    }

    static TransactionRequest toldOf(Transaction ending) {
        return new TransactionRequest.MarkersWritten(ID, ending.producerId(), ending.producerEpoch());
    }

    /** Reports that the markers of the ending transaction are written. */
    Transaction tellPartitions() {
        Transaction ending = take().transactions().get(0);
        told(ending);
        return ending;
    }

    Transaction transaction() {
        return ask(new TransactionRequest.Describe(ID), Found.class)
                .transactions()
                .get(0);
    }

    TransactionStatus status() {
        return transaction().status();
    }
}
