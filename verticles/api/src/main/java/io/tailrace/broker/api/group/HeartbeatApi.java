// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.group.MemberConnections;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Heartbeat, key 12, versions 0 to 4.
 *
 * <p>Keeps a member's session alive and reports a rebalance (REBALANCE_IN_PROGRESS). While the coordinator loads, the response is
 * NONE, as in Kafka, because an error would make a healthy member rejoin. Version 3 adds static members.
 */
public record HeartbeatApi(GroupCoordinators groups, MemberConnections connections, Authorizer authorizer)
        implements KafkaApi<HeartbeatRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.HEARTBEAT;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, HeartbeatRequestData request) {
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(response(Errors.GROUP_AUTHORIZATION_FAILED));
        }
        if (request.groupId().isEmpty()) {
            return Future.succeededFuture(response(Errors.INVALID_GROUP_ID));
        }
        connections.asks(context.connectionId());
        return groups.ask(context, request.groupId(), request)
                .map(reply -> reply.response(
                        HeartbeatResponseData.class,
                        error -> response(error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : error)))
                .map(response -> heard(context, request, response));
    }

    private HeartbeatResponseData heard(
            RequestContext context, HeartbeatRequestData request, HeartbeatResponseData response) {
        if (response.errorCode() == Errors.NONE.code() || response.errorCode() == Errors.REBALANCE_IN_PROGRESS.code()) {
            connections.heard(context.connectionId(), request.groupId(), request.memberId());
        }
        return response;
    }

    private static HeartbeatResponseData response(Errors error) {
        return new HeartbeatResponseData().setErrorCode(error.code());
    }
}
