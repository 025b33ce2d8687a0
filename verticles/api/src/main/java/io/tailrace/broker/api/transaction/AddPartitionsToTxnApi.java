// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResultCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResultCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * AddPartitionsToTxn, key 24, versions 0 to 5: adds partitions to a transaction, atomically. If one fails, the others
 * get OPERATION_NOT_ATTEMPTED.
 *
 * <p>Versions 4 and 5 are sent between nodes, and may cover several transactions (KIP-890). They add the partitions
 * that a producer writes to, or only verify that these belong to the transaction.
 */
public record AddPartitionsToTxnApi(TransactionCoordinators transactions, MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<AddPartitionsToTxnRequestData> {

    private static final int FIRST_BETWEEN_NODES = 4;

    @Override
    public ApiKeys key() {
        return ApiKeys.ADD_PARTITIONS_TO_TXN;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, AddPartitionsToTxnRequestData request) {
        if (context.apiVersion() < FIRST_BETWEEN_NODES) {
            AddPartitionsToTxnTransaction only = new AddPartitionsToTxnTransaction()
                    .setTransactionalId(request.v3AndBelowTransactionalId())
                    .setProducerId(request.v3AndBelowProducerId())
                    .setProducerEpoch(request.v3AndBelowProducerEpoch())
                    .setTopics(request.v3AndBelowTopics());
            return answer(context, only)
                    .map(topics -> new AddPartitionsToTxnResponseData().setResultsByTopicV3AndBelow(topics));
        }
        if (!authorizer.allows(context, AclOperation.CLUSTER_ACTION, ResourceType.CLUSTER, Resource.CLUSTER_NAME)) {
            return Future.succeededFuture(
                    new AddPartitionsToTxnResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
        }
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        List<Future<?>> answers = new ArrayList<>();
        for (AddPartitionsToTxnTransaction transaction : request.transactions()) {
            AddPartitionsToTxnResult result =
                    new AddPartitionsToTxnResult().setTransactionalId(transaction.transactionalId());
            response.resultsByTransaction().add(result);
            answers.add(answer(context, transaction).onSuccess(result::setTopicResults));
        }
        return Future.all(answers).map(response);
    }

    private Future<AddPartitionsToTxnTopicResultCollection> answer(
            RequestContext context, AddPartitionsToTxnTransaction transaction) {
        String id = transaction.transactionalId();
        if (!authorizer.allows(context, AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, id)) {
            return Future.succeededFuture(
                    results(transaction.topics(), any -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
        }
        Set<TopicPartition> partitions = partitions(transaction.topics());
        Map<TopicPartition, Errors> refused = new HashMap<>();
        for (TopicPartition partition : partitions) {
            Errors error = transaction.verifyOnly() ? Errors.NONE : refusal(context, partition);
            if (error != Errors.NONE) {
                refused.put(partition, error);
            }
        }
        if (!refused.isEmpty()) {
            return Future.succeededFuture(results(
                    transaction.topics(),
                    partition -> refused.getOrDefault(partition, Errors.OPERATION_NOT_ATTEMPTED)));
        }
        TransactionRequest asked = transaction.verifyOnly()
                ? new TransactionRequest.Verify(id, transaction.producerId(), transaction.producerEpoch(), partitions)
                : new TransactionRequest.Add(
                        id,
                        transaction.producerId(),
                        transaction.producerEpoch(),
                        partitions,
                        context.apiVersion() < FIRST_BETWEEN_NODES
                                ? new Protocol.SharedEpoch(context.connectionId())
                                : new Protocol.OwnEpoch());
        return transactions
                .ask(id, asked)
                .map(reply -> reply.map(Done.class, Done::error, refusal -> refusal))
                .map(error -> results(
                        transaction.topics(), any -> FencedProducers.errorFor(error, context.apiVersion() >= 2)));
    }

    private Errors refusal(RequestContext context, TopicPartition partition) {
        if (!authorizer.allows(context, AclOperation.WRITE, ResourceType.TOPIC, partition.topic())) {
            return Errors.TOPIC_AUTHORIZATION_FAILED;
        }
        return metadata.image()
                        .partition(partition.topic(), partition.partition())
                        .isPresent()
                ? Errors.NONE
                : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    private static Set<TopicPartition> partitions(AddPartitionsToTxnTopicCollection topics) {
        Set<TopicPartition> partitions = new HashSet<>();
        topics.forEach(
                topic -> topic.partitions().forEach(index -> partitions.add(new TopicPartition(topic.name(), index))));
        return partitions;
    }

    private static AddPartitionsToTxnTopicResultCollection results(
            AddPartitionsToTxnTopicCollection topics, Function<TopicPartition, Errors> errors) {
        AddPartitionsToTxnTopicResultCollection results = new AddPartitionsToTxnTopicResultCollection();
        topics.forEach(topic -> {
            AddPartitionsToTxnPartitionResultCollection partitions = new AddPartitionsToTxnPartitionResultCollection();
            topic.partitions()
                    .forEach(index -> partitions.add(new AddPartitionsToTxnPartitionResult()
                            .setPartitionIndex(index)
                            .setPartitionErrorCode(errors.apply(new TopicPartition(topic.name(), index))
                                    .code())));
            results.add(
                    new AddPartitionsToTxnTopicResult().setName(topic.name()).setResultsByPartition(partitions));
        });
        return results;
    }
}
