// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionRequest.End;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * EndTxn, key 26, versions 0 to 5: commits or aborts. The response leaves after the decision, and the markers are written
 * afterwards. A transaction that begins before that gets CONCURRENT_TRANSACTIONS and retries. From version 5 on each transaction
 * has an epoch of its own, and the response has the next one (KIP-890).
 */
public record EndTxnApi(TransactionCoordinators transactions, ProducerIds producerIds, Authorizer authorizer)
        implements KafkaApi<EndTxnRequestData> {

    private static final int FIRST_WITH_OWN_EPOCH = 5;
    private static final long NONE = -1;

    @Override
    public ApiKeys key() {
        return ApiKeys.END_TXN;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, EndTxnRequestData request) {
        if (!authorizer.allows(context, AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, request.transactionalId())) {
            return Future.succeededFuture(response(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
        }
        boolean ownEpoch = context.apiVersion() >= FIRST_WITH_OWN_EPOCH;
        return ownEpoch && End.exhaustsEpoch(request.producerEpoch())
                ? producerIds
                        .next()
                        .compose(fresh -> end(context, request, new Protocol.OwnEpoch(), fresh))
                        .otherwise(none -> response(Errors.COORDINATOR_NOT_AVAILABLE))
                : end(
                        context,
                        request,
                        ownEpoch ? new Protocol.OwnEpoch() : new Protocol.SharedEpoch(context.connectionId()),
                        NONE);
    }

    private Future<EndTxnResponseData> end(
            RequestContext context, EndTxnRequestData request, Protocol protocol, long freshProducerId) {
        End end = new End(
                request.transactionalId(),
                request.producerId(),
                request.producerEpoch(),
                request.committed(),
                protocol,
                freshProducerId);
        return transactions
                .ask(request.transactionalId(), end)
                .map(reply -> reply.map(
                        Ended.class,
                        ended -> response(FencedProducers.errorFor(ended.error(), context.apiVersion() >= 2))
                                .setProducerId(ended.producerId())
                                .setProducerEpoch(ended.producerEpoch()),
                        EndTxnApi::response));
    }

    private static EndTxnResponseData response(Errors error) {
        return new EndTxnResponseData().setErrorCode(error.code());
    }
}
