// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.group.MemberConnections;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * JoinGroup, key 11, versions 0 to 9.
 *
 * <p>The response comes when the rebalance has a new generation, after the rebalance timeout at the latest. Version 0
 * has no rebalance timeout and uses the session timeout. From version 4 on a new member gets its id first (KIP-394),
 * from 5 on there are static members (KIP-345), and from 9 on a static leader that returns keeps the assignment
 * (KIP-814). The reason (8 on, KIP-800) is not kept.
 */
public record JoinGroupApi(GroupCoordinators groups, MemberConnections connections, Authorizer authorizer)
        implements KafkaApi<JoinGroupRequestData> {

    /** In older versions the protocol name is not nullable. */
    private static final short FIRST_WITH_PROTOCOL_TYPE = 7;

    @Override
    public ApiKeys key() {
        return ApiKeys.JOIN_GROUP;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, JoinGroupRequestData request) {
        short version = context.apiVersion();
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(refused(Errors.GROUP_AUTHORIZATION_FAILED, version));
        }
        if (version == 0) {
            request.setRebalanceTimeoutMs(request.sessionTimeoutMs());
        }
        connections.asks(context.connectionId());
        return groups.ask(context, request.groupId(), request)
                .map(reply -> reply.response(JoinGroupResponseData.class, error -> refused(error, version)))
                .map(response -> heard(context, request.groupId(), response));
    }

    private JoinGroupResponseData heard(RequestContext context, String groupId, JoinGroupResponseData response) {
        if (response.errorCode() == Errors.NONE.code()) {
            connections.heard(context.connectionId(), groupId, response.memberId());
        } else if (context.apiVersion() < FIRST_WITH_PROTOCOL_TYPE) {
            response.setProtocolName("");
        }
        return response;
    }

    private static JoinGroupResponseData refused(Errors error, short version) {
        return new JoinGroupResponseData()
                .setErrorCode(error.code())
                .setProtocolName(version < FIRST_WITH_PROTOCOL_TYPE ? "" : null);
    }
}
