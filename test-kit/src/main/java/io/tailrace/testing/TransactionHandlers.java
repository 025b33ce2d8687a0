// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.transaction.Transaction;
import io.tailrace.cluster.transaction.TransactionAnswer;
import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionAnswer.Ending;
import io.tailrace.cluster.transaction.TransactionMachine;
import io.tailrace.cluster.transaction.TransactionRecords;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol.SharedEpoch;
import io.tailrace.cluster.transaction.TransactionSettings;
import io.tailrace.cluster.transaction.TransactionStatus;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.testing.Apis.Caller;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Handles the requests for producer ids and transactions, and writes the transaction markers. */
final class TransactionHandlers {

    private static final TransactionSettings RULES =
            new TransactionSettings(TimeUnit.DAYS.toMillis(7), TimeUnit.HOURS.toMillis(1));
    private static final long FIRST_PRODUCER_ID = 1;

    private final BrokerLock broker;
    private final MemoryTopics topics;
    private final GroupHandlers groups;
    private final MemoryCoordinator<TransactionRequest, TransactionAnswer, TransactionMachine.Decided> coordinator;
    private long nextProducerId = FIRST_PRODUCER_ID;

    TransactionHandlers(BrokerLock broker, MemoryTopics topics, GroupHandlers groups, Apis apis) {
        this.broker = broker;
        this.topics = topics;
        this.groups = groups;
        this.coordinator = new MemoryCoordinator<>(
                broker, TransactionRecords.codec(), journal -> new TransactionMachine(RULES, journal));
        apis.add(ApiKeys.INIT_PRODUCER_ID, 0, 5, this::begin);
        // Later versions use a new producer epoch for each transaction.
        apis.add(ApiKeys.ADD_PARTITIONS_TO_TXN, 0, 3, this::addPartitions);
        apis.add(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4, this::addOffsets);
        apis.add(ApiKeys.END_TXN, 0, 4, this::end);
        apis.add(ApiKeys.TXN_OFFSET_COMMIT, 3, 4, this::commitOffsets);
        apis.add(ApiKeys.DESCRIBE_TRANSACTIONS, 0, 0, this::describe);
        takeEnding();
    }

    MemoryCoordinator<?, ?, ?> coordinator() {
        return coordinator;
    }

    private InitProducerIdResponseData begin(Caller caller, InitProducerIdRequestData request)
            throws InterruptedException {
        long fresh = nextProducerId++;
        if (request.transactionalId() == null) {
            return new InitProducerIdResponseData().setProducerId(fresh);
        }
        return coordinator.ask(
                new TransactionRequest.Begin(
                        request.transactionalId(),
                        request.transactionTimeoutMs(),
                        request.producerId(),
                        request.producerEpoch(),
                        fresh,
                        caller.connectionId()),
                Begun.class,
                begun -> new InitProducerIdResponseData()
                        .setErrorCode(begun.error().code())
                        .setProducerId(begun.producerId())
                        .setProducerEpoch(begun.producerEpoch()),
                error -> new InitProducerIdResponseData().setErrorCode(error.code()));
    }

    private AddPartitionsToTxnResponseData addPartitions(Caller caller, AddPartitionsToTxnRequestData request)
            throws InterruptedException {
        Set<TopicPartition> partitions = new HashSet<>();
        request.v3AndBelowTopics().forEach(topic -> topic.partitions()
                .forEach(partition -> partitions.add(new TopicPartition(topic.name(), partition))));
        boolean areKnown = partitions.stream().allMatch(each -> topics.log(each.topic(), each.partition()) != null);
        Errors error = areKnown
                ? add(
                        caller,
                        request.v3AndBelowTransactionalId(),
                        request.v3AndBelowProducerId(),
                        request.v3AndBelowProducerEpoch(),
                        partitions)
                : Errors.UNKNOWN_TOPIC_OR_PARTITION;
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        request.v3AndBelowTopics().forEach(topic -> {
            AddPartitionsToTxnTopicResult result = new AddPartitionsToTxnTopicResult().setName(topic.name());
            response.resultsByTopicV3AndBelow().add(result);
            topic.partitions().forEach(partition -> result.resultsByPartition()
                    .add(new AddPartitionsToTxnPartitionResult()
                            .setPartitionIndex(partition)
                            .setPartitionErrorCode(error.code())));
        });
        return response;
    }

    private AddOffsetsToTxnResponseData addOffsets(Caller caller, AddOffsetsToTxnRequestData request)
            throws InterruptedException {
        Errors error = add(
                caller,
                request.transactionalId(),
                request.producerId(),
                request.producerEpoch(),
                Set.of(MemoryTopics.GROUP_OFFSETS));
        return new AddOffsetsToTxnResponseData().setErrorCode(error.code());
    }

    private Errors add(Caller caller, String id, long producerId, short epoch, Set<TopicPartition> partitions)
            throws InterruptedException {
        return coordinator.ask(
                new TransactionRequest.Add(id, producerId, epoch, partitions, new SharedEpoch(caller.connectionId())),
                Done.class,
                Done::error,
                error -> error);
    }

    /** Checks that a producer's partitions belong to its open transaction. */
    Errors verify(TransactionRequest.Verify verify) throws InterruptedException {
        return coordinator.ask(verify, Done.class, Done::error, error -> error);
    }

    private TxnOffsetCommitResponseData commitOffsets(Caller caller, TxnOffsetCommitRequestData request)
            throws InterruptedException {
        Errors error = verify(new TransactionRequest.Verify(
                request.transactionalId(),
                request.producerId(),
                request.producerEpoch(),
                Set.of(MemoryTopics.GROUP_OFFSETS)));
        return groups.commitInTransaction(caller, request, error);
    }

    private EndTxnResponseData end(Caller caller, EndTxnRequestData request) throws InterruptedException {
        Errors error = coordinator.ask(
                new TransactionRequest.End(
                        request.transactionalId(),
                        request.producerId(),
                        request.producerEpoch(),
                        request.committed(),
                        new SharedEpoch(caller.connectionId()),
                        -1),
                Ended.class,
                Ended::error,
                refused -> refused);
        return new EndTxnResponseData().setErrorCode(error.code());
    }

    private DescribeTransactionsResponseData describe(Caller caller, DescribeTransactionsRequestData request)
            throws InterruptedException {
        DescribeTransactionsResponseData response = new DescribeTransactionsResponseData();
        for (String id : request.transactionalIds()) {
            TransactionState state = coordinator.ask(
                    new TransactionRequest.Describe(id),
                    TransactionAnswer.Found.class,
                    found -> found.transactions().isEmpty()
                            ? new TransactionState().setErrorCode(Errors.TRANSACTIONAL_ID_NOT_FOUND.code())
                            : state(found.transactions().get(0)),
                    error -> new TransactionState().setErrorCode(error.code()));
            response.transactionStates().add(state.setTransactionalId(id));
        }
        return response;
    }

    private static TransactionState state(Transaction transaction) {
        return new TransactionState()
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.producerEpoch())
                .setTransactionState(transaction.status().protocolName())
                .setTransactionTimeoutMs(transaction.timeoutMs())
                .setTransactionStartTimeMs(transaction.startMs());
    }

    /** Writes the markers of transactions as they end. Each response submits the request again. */
    private void takeEnding() {
        coordinator.request(new TransactionRequest.TakeEnding(Set.of()), answer -> {
            if (answer instanceof Ending ending) {
                ending.transactions().forEach(this::mark);
                takeEnding();
            }
        });
    }

    private void mark(Transaction ending) {
        boolean isCommitted = ending.status() == TransactionStatus.PREPARE_COMMIT;
        TransactionTerms terms = TransactionTerms.ofMarker(ending.raisesEpoch() ? 2 : 0);
        for (TopicPartition partition : ending.partitions()) {
            MemoryPartition log = topics.log(partition.topic(), partition.partition());
            if (partition.equals(MemoryTopics.GROUP_OFFSETS)) {
                groups.endTransaction(
                        new OffsetRequest.EndTransaction(ending.producerId(), ending.producerEpoch(), 0, isCommitted));
            } else if (log != null) {
                MemoryRecords marker = MemoryRecords.withEndTransactionMarker(
                        broker.nowMs(),
                        ending.producerId(),
                        ending.producerEpoch(),
                        new EndTransactionMarker(isCommitted ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0));
                log.append(marker.buffer(), AppendOrigin.COORDINATOR, terms, broker.nowMs());
            }
        }
        coordinator.request(
                new TransactionRequest.MarkersWritten(
                        ending.transactionalId(), ending.producerId(), ending.producerEpoch()),
                unused -> {});
    }
}
