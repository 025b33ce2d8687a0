// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.transaction.Transaction;
import io.tailrace.cluster.transaction.TransactionAnswer.Found;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** DescribeTransactions, key 65, version 0 (KIP-664): returns the coordinator's state of transactional ids. */
public record DescribeTransactionsApi(TransactionCoordinators transactions, Authorizer authorizer)
        implements KafkaApi<DescribeTransactionsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_TRANSACTIONS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DescribeTransactionsRequestData request) {
        List<Future<TransactionState>> described = new ArrayList<>();
        request.transactionalIds().forEach(id -> described.add(describe(context, id)));
        return Future.all(described)
                .map(all -> new DescribeTransactionsResponseData().setTransactionStates(all.list()));
    }

    private Future<TransactionState> describe(RequestContext context, String id) {
        if (!authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TRANSACTIONAL_ID, id)) {
            return Future.succeededFuture(refused(id, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
        }
        return transactions
                .ask(id, new TransactionRequest.Describe(id))
                .map(reply -> reply.map(
                        Found.class,
                        found -> found.transactions().isEmpty()
                                ? refused(id, Errors.TRANSACTIONAL_ID_NOT_FOUND)
                                : state(context, found.transactions().get(0)),
                        error -> refused(id, error)));
    }

    private static TransactionState refused(String id, Errors error) {
        return new TransactionState().setTransactionalId(id).setErrorCode(error.code());
    }

    private TransactionState state(RequestContext context, Transaction transaction) {
        TransactionState state = new TransactionState()
                .setTransactionalId(transaction.transactionalId())
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.producerEpoch())
                .setTransactionState(transaction.status().protocolName())
                .setTransactionTimeoutMs(transaction.timeoutMs())
                .setTransactionStartTimeMs(transaction.startMs());
        for (TopicPartition partition : transaction.partitions()) {
            if (authorizer.has(context, AclOperation.DESCRIBE, ResourceType.TOPIC, partition.topic())) {
                TopicData topic = state.topics().find(partition.topic());
                if (topic == null) {
                    topic = new TopicData().setTopic(partition.topic());
                    state.topics().add(topic);
                }
                topic.partitions().add(partition.partition());
            }
        }
        return state;
    }
}
