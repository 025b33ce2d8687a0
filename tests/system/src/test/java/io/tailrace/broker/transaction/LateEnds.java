// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.net.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * A producer whose transactions share an epoch, as those of librdkafka do, request by request. Again and again it gives up a connection by which it has sent
 * an EndTxn, ends its transaction by a new one, and begins the next; then the first EndTxn arrives.
 */
public final class LateEnds implements AutoCloseable {

    private static final long PAUSE_NANOS = 2_000_000;
    private static final byte TRANSACTION = 1;

    private final int anyPort;
    private final TopicPartition partition;
    private final String transactionalId;
    private RawClient connection;
    private long producerId = -1;
    private short producerEpoch = -1;
    private int correlationId;

    private interface Question {
        Errors ask() throws IOException;
    }

    /** @param anyPort of a node of the cluster on 127.0.0.1 */
    public LateEnds(int anyPort, TopicPartition partition, String transactionalId) throws IOException {
        this.anyPort = anyPort;
        this.partition = partition;
        this.transactionalId = transactionalId;
        connection = new RawClient(anyPort);
        connect();
        check(patiently(this::begin));
    }

    /** In how many of the trials a late EndTxn ended the next transaction. */
    public int wrongEnds(int trials) throws IOException {
        int wrong = 0;
        for (int i = 0; i < trials; i++) {
            check(patiently(this::add));
            RawClient abandoned = connection;
            connect();
            check(patiently(() -> end(true)));
            check(patiently(this::add));
            deliver(abandoned);
            boolean isOpen = "Ongoing".equals(status());
            Errors aborted = patiently(() -> end(false));
            wrong += isOpen && aborted == Errors.NONE ? 0 : 1;
        }
        return wrong;
    }

    /** The request of this connection arrives now; its response is not read. */
    private void deliver(RawClient abandoned) throws IOException {
        try (abandoned) {
            abandoned.send(ApiKeys.END_TXN, 3, 0, endTxn(true));
            abandoned.receive();
        }
    }

    /** By a new connection to the coordinator of now. */
    private void connect() throws IOException {
        check(patiently(() -> {
            try (RawClient any = new RawClient(anyPort)) {
                FindCoordinatorRequestData request =
                        new FindCoordinatorRequestData().setKey(transactionalId).setKeyType(TRANSACTION);
                any.send(ApiKeys.FIND_COORDINATOR, 3, 0, request);
                FindCoordinatorResponseData found =
                        any.receive(ApiKeys.FIND_COORDINATOR, 3, 0, new FindCoordinatorResponseData());
                if (found.errorCode() == Errors.NONE.code()) {
                    connection = new RawClient(found.port());
                }
                return found.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code()
                        ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                        : Errors.forCode(found.errorCode());
            }
        }));
    }

    private Errors patiently(Question question) throws IOException {
        while (true) {
            Errors error = question.ask();
            switch (error) {
                case COORDINATOR_LOAD_IN_PROGRESS, CONCURRENT_TRANSACTIONS -> LockSupport.parkNanos(PAUSE_NANOS);
                case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE -> {
                    connection.close();
                    connect();
                }
                default -> {
                    return error;
                }
            }
        }
    }

    private static void check(Errors error) {
        if (error != Errors.NONE) {
            throw new AssertionError(error);
        }
    }

    private Errors begin() throws IOException {
        InitProducerIdResponseData answer = ask(
                ApiKeys.INIT_PRODUCER_ID,
                4,
                new InitProducerIdRequestData()
                        .setTransactionalId(transactionalId)
                        .setTransactionTimeoutMs(60_000),
                new InitProducerIdResponseData());
        producerId = answer.producerId();
        producerEpoch = answer.producerEpoch();
        return Errors.forCode(answer.errorCode());
    }

    private Errors add() throws IOException {
        AddPartitionsToTxnTopic topic =
                new AddPartitionsToTxnTopic().setName(partition.topic()).setPartitions(List.of(partition.partition()));
        AddPartitionsToTxnResponseData answer = ask(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                3,
                new AddPartitionsToTxnRequestData()
                        .setV3AndBelowTransactionalId(transactionalId)
                        .setV3AndBelowProducerId(producerId)
                        .setV3AndBelowProducerEpoch(producerEpoch)
                        .setV3AndBelowTopics(new AddPartitionsToTxnTopicCollection(
                                List.of(topic).iterator())),
                new AddPartitionsToTxnResponseData());
        return Errors.forCode(answer.resultsByTopicV3AndBelow()
                .find(partition.topic())
                .resultsByPartition()
                .find(partition.partition())
                .partitionErrorCode());
    }

    private Errors end(boolean commit) throws IOException {
        return Errors.forCode(ask(ApiKeys.END_TXN, 3, endTxn(commit), new EndTxnResponseData())
                .errorCode());
    }

    private EndTxnRequestData endTxn(boolean commit) {
        return new EndTxnRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setProducerEpoch(producerEpoch)
                .setCommitted(commit);
    }

    private String status() throws IOException {
        StringBuilder status = new StringBuilder();
        check(patiently(() -> {
            DescribeTransactionsResponseData answer = ask(
                    ApiKeys.DESCRIBE_TRANSACTIONS,
                    0,
                    new DescribeTransactionsRequestData().setTransactionalIds(List.of(transactionalId)),
                    new DescribeTransactionsResponseData());
            status.append(answer.transactionStates().get(0).transactionState());
            return Errors.forCode(answer.transactionStates().get(0).errorCode());
        }));
        return status.toString();
    }

    private <T extends ApiMessage> T ask(ApiKeys api, int version, ApiMessage request, T answer) throws IOException {
        connection.send(api, version, ++correlationId, request);
        return connection.receive(api, version, correlationId, answer);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
