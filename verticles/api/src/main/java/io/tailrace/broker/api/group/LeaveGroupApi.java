// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * LeaveGroup, key 13, versions 0 to 5.
 *
 * <p>One member before version 3, a batch from then on, in which static members may be named by instance id alone (an administrator removes
 * them so). Before version 3 the one member's error is the error of the response. The reason (5 on, KIP-800) is for logs and is not kept.
 */
public record LeaveGroupApi(GroupCoordinators groups, Authorizer authorizer)
        implements KafkaApi<LeaveGroupRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.LEAVE_GROUP;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, LeaveGroupRequestData request) {
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(refused(Errors.GROUP_AUTHORIZATION_FAILED));
        }
        if (request.groupId().isEmpty()) {
            return Future.succeededFuture(refused(Errors.INVALID_GROUP_ID));
        }
        boolean batched = context.apiVersion() >= 3;
        if (!batched) {
            request.setMembers(List.of(new MemberIdentity().setMemberId(request.memberId())));
        }
        return groups.ask(context, request.groupId(), request)
                .map(reply -> reply.response(LeaveGroupResponseData.class, LeaveGroupApi::refused))
                .map(response -> batched || response.members().isEmpty()
                        ? response
                        : new LeaveGroupResponseData()
                                .setErrorCode(response.members().get(0).errorCode()));
    }

    private static LeaveGroupResponseData refused(Errors error) {
        return new LeaveGroupResponseData().setErrorCode(error.code());
    }
}
