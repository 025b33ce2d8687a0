// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * InitProducerId, key 22, versions 0 to 5: gives an idempotent producer an id that is never used twice in the cluster.
 *
 * <p>Without a transactional id the response always has a new id with epoch 0, even if the producer names its old one (KIP-360).
 * The client needs IDEMPOTENT_WRITE on the cluster, or rules that let it write to some topic, existing or not (KIP-679).
 *
 * <p>With a transactional id, its coordinator returns an epoch above all earlier ones, which fences the earlier producers. An
 * open transaction is aborted first; until it has ended, the response is CONCURRENT_TRANSACTIONS.
 *
 * @param maxTransactionTimeoutMs {@code transaction.max.timeout.ms}
 */
public record InitProducerIdApi(
        ProducerIds producerIds,
        TransactionCoordinators transactions,
        Authorizer authorizer,
        int maxTransactionTimeoutMs)
        implements KafkaApi<InitProducerIdRequestData> {

    /** An unset producer id or epoch. A request must set both or neither. */
    private static final int NONE = -1;

    @Override
    public ApiKeys key() {
        return ApiKeys.INIT_PRODUCER_ID;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, InitProducerIdRequestData request) {
        Errors error =
                request.transactionalId() == null ? idempotentError(context) : transactionalError(context, request);
        if (error != Errors.NONE) {
            return Future.succeededFuture(refused(error));
        }
        if ((request.producerId() == NONE) != (request.producerEpoch() == NONE)) {
            return Future.succeededFuture(refused(Errors.INVALID_REQUEST));
        }
        return producerIds
                .next()
                // A known transactional id keeps its producer id, so it can restart without a controller.
                .recover(failure ->
                        request.transactionalId() != null && failure instanceof ProducerIds.UnavailableException
                                ? Future.succeededFuture((long) NONE)
                                : Future.failedFuture(failure))
                .compose(id -> request.transactionalId() == null
                        ? Future.succeededFuture(response(id, (short) 0))
                        : begin(context, request, id))
                .otherwise(InitProducerIdApi::unavailable);
    }

    private Future<InitProducerIdResponseData> begin(
            RequestContext context, InitProducerIdRequestData request, long freshProducerId) {
        TransactionRequest.Begin begin = new TransactionRequest.Begin(
                request.transactionalId(),
                request.transactionTimeoutMs(),
                request.producerId(),
                request.producerEpoch(),
                freshProducerId,
                context.connectionId());
        return transactions
                .ask(request.transactionalId(), begin)
                .map(reply -> reply.map(
                        Begun.class,
                        begun -> begun.error() == Errors.NONE
                                ? response(begun.producerId(), begun.producerEpoch())
                                : refused(FencedProducers.errorFor(begun.error(), context.apiVersion() >= 4)),
                        InitProducerIdApi::refused));
    }

    private static InitProducerIdResponseData response(long producerId, short producerEpoch) {
        return new InitProducerIdResponseData().setProducerId(producerId).setProducerEpoch(producerEpoch);
    }

    private Errors idempotentError(RequestContext context) {
        boolean allowed =
                authorizer.has(context, AclOperation.IDEMPOTENT_WRITE, ResourceType.CLUSTER, Resource.CLUSTER_NAME)
                        || authorizer.allowsOnAny(context, AclOperation.WRITE, ResourceType.TOPIC);
        return allowed ? Errors.NONE : Errors.CLUSTER_AUTHORIZATION_FAILED;
    }

    private Errors transactionalError(RequestContext context, InitProducerIdRequestData request) {
        String id = request.transactionalId();
        if (!authorizer.allows(context, AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, id)) {
            return Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        }
        if (id.isEmpty()) {
            return Errors.INVALID_REQUEST;
        }
        return request.transactionTimeoutMs() < 1 || request.transactionTimeoutMs() > maxTransactionTimeoutMs
                ? Errors.INVALID_TRANSACTION_TIMEOUT
                : Errors.NONE;
    }

    private static InitProducerIdResponseData unavailable(Throwable failure) {
        return refused(
                failure instanceof ProducerIds.UnavailableException
                        ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                        : Errors.UNKNOWN_SERVER_ERROR);
    }

    private static InitProducerIdResponseData refused(Errors error) {
        return new InitProducerIdResponseData()
                .setErrorCode(error.code())
                .setProducerId(-1)
                .setProducerEpoch((short) -1);
    }
}
