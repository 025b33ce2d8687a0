// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.group.CoordinatorTopics;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.vertx.core.Future;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * AddOffsetsToTxn, key 25, versions 0 to 4: adds a group's partition of {@code __consumer_offsets} to a transaction. Producers
 * send this before they look for the group's coordinator, so it creates that topic if needed.
 */
public record AddOffsetsToTxnApi(
        TransactionCoordinators transactions, CoordinatorTopics topics, GroupCoordinators groups, Authorizer authorizer)
        implements KafkaApi<AddOffsetsToTxnRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.ADD_OFFSETS_TO_TXN;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, AddOffsetsToTxnRequestData request) {
        if (!authorizer.allows(context, AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, request.transactionalId())) {
            return Future.succeededFuture(response(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
        }
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(response(Errors.GROUP_AUTHORIZATION_FAILED));
        }
        return topics.find(Topic.GROUP_METADATA_TOPIC_NAME)
                .compose(found -> groups.partitionOf(request.groupId())
                        .map(partition -> add(context, request, partition))
                        .orElse(Future.succeededFuture(Errors.COORDINATOR_NOT_AVAILABLE)))
                .map(error -> response(FencedProducers.errorFor(error, context.apiVersion() >= 2)));
    }

    private Future<Errors> add(RequestContext context, AddOffsetsToTxnRequestData request, TopicPartition partition) {
        return transactions
                .ask(
                        request.transactionalId(),
                        new TransactionRequest.Add(
                                request.transactionalId(),
                                request.producerId(),
                                request.producerEpoch(),
                                Set.of(partition),
                                new TransactionRequest.Protocol.SharedEpoch(context.connectionId())))
                .map(reply -> reply.map(Done.class, Done::error, refused -> refused));
    }

    private static AddOffsetsToTxnResponseData response(Errors error) {
        return new AddOffsetsToTxnResponseData().setErrorCode(error.code());
    }
}
