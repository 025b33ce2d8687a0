// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.ControllerReply.Done;
import io.tailrace.cluster.metadata.ControllerRequest.UnregisterBroker;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** UnregisterBroker (key 64, version 0): removes a node from the cluster permanently. */
public record UnregisterBrokerApi(ControllerClient controller, Authorizer authorizer)
        implements KafkaApi<UnregisterBrokerRequestData> {

    /** The request has no timeout, so this is the Java admin client's default request timeout. */
    private static final long TIMEOUT_MS = 30_000;

    @Override
    public ApiKeys key() {
        return ApiKeys.UNREGISTER_BROKER;
    }

    @Override
    public Future<UnregisterBrokerResponseData> handle(RequestContext context, UnregisterBrokerRequestData request) {
        if (!new Permissions(authorizer, context).onCluster(AclOperation.ALTER)) {
            return Future.succeededFuture(response(Answer.refused(Errors.CLUSTER_AUTHORIZATION_FAILED)));
        }
        return controller
                .submit(new UnregisterBroker(request.brokerId()), TIMEOUT_MS)
                .map(reply -> response(Answer.of(reply, Done.class, Done::outcome, refused -> refused)));
    }

    private static UnregisterBrokerResponseData response(Outcome outcome) {
        return new UnregisterBrokerResponseData()
                .setErrorCode(outcome.error().code())
                .setErrorMessage(Answer.message(outcome));
    }
}
