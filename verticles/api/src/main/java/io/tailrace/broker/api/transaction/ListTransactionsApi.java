// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.bus.TransactionReply;
import io.tailrace.cluster.transaction.Transaction;
import io.tailrace.cluster.transaction.TransactionAnswer.Found;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.tailrace.cluster.transaction.TransactionStatus;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ListTransactions, key 66, versions 0 to 2: the transactional ids that this node coordinates; clients ask every node.
 * Version 1 adds a filter by duration (KIP-994), and version 2 one by pattern (KIP-1152).
 */
public record ListTransactionsApi(TransactionCoordinators transactions, Authorizer authorizer)
        implements KafkaApi<ListTransactionsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.LIST_TRANSACTIONS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ListTransactionsRequestData request) {
        Predicate<Transaction> wanted;
        try {
            wanted = wanted(context, request);
        } catch (PatternSyntaxException unreadable) {
            return Future.succeededFuture(
                    new ListTransactionsResponseData().setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code()));
        }
        return transactions.askAll(new TransactionRequest.ListAll()).map(replies -> response(replies, wanted)
                .setUnknownStateFilters(request.stateFilters().stream()
                        .filter(name -> TransactionStatus.named(name).isEmpty())
                        .toList()));
    }

    private Predicate<Transaction> wanted(RequestContext context, ListTransactionsRequestData request) {
        String pattern = request.transactionalIdPattern();
        Predicate<String> ids = pattern == null || pattern.isEmpty() ? any -> true : Pattern.compile(pattern)::matches;
        return transaction -> (request.stateFilters().isEmpty()
                        || request.stateFilters().contains(transaction.status().protocolName()))
                && (request.producerIdFilters().isEmpty()
                        || request.producerIdFilters().contains(transaction.producerId()))
                && (request.durationFilter() < 0
                        || transaction.startMs() >= 0
                                && System.currentTimeMillis() - transaction.startMs() > request.durationFilter())
                && ids.test(transaction.transactionalId())
                && authorizer.has(
                        context, AclOperation.DESCRIBE, ResourceType.TRANSACTIONAL_ID, transaction.transactionalId());
    }

    private static ListTransactionsResponseData response(
            List<TransactionReply> replies, Predicate<Transaction> wanted) {
        ListTransactionsResponseData response = new ListTransactionsResponseData();
        for (TransactionReply reply : replies) {
            Errors error = reply.map(
                    Found.class,
                    found -> {
                        found.transactions().stream().filter(wanted).forEach(transaction -> response.transactionStates()
                                .add(new TransactionState()
                                        .setTransactionalId(transaction.transactionalId())
                                        .setProducerId(transaction.producerId())
                                        .setTransactionState(
                                                transaction.status().protocolName())));
                        return Errors.NONE;
                    },
                    refusal -> refusal);
            // A partition that moved away meanwhile is listed by its new coordinator.
            if (error != Errors.NONE && error != Errors.NOT_COORDINATOR) {
                return new ListTransactionsResponseData().setErrorCode(error.code());
            }
        }
        return response;
    }
}
