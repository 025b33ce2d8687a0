// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.AdminRequest;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;

/**
 * SyncGroup, key 14, versions 0 to 5.
 *
 * <p>Answered when the leader's assignment is durable. Static members from version 3 on; from version 5 on the member
 * must name its protocol, or it gets INCONSISTENT_GROUP_PROTOCOL.
 *
 * <p>Another node of this cluster may also send this request, to import the members that a group has in a mirror's
 * source cluster ({@link #takeOver}).
 */
public record SyncGroupApi(GroupCoordinators groups, Authorizer authorizer) implements KafkaApi<SyncGroupRequestData> {

    /** The version of the request that {@link #takeOver} builds, and of the group description inside it. */
    public static final short TAKE_OVER_VERSION = 5;

    /** Returns the request by which a node gives an empty group these members. */
    public static SyncGroupRequestData takeOver(DescribedGroup original) {
        return new SyncGroupRequestData()
                .setGroupId(original.groupId())
                .setProtocolType(original.protocolType())
                .setProtocolName(original.protocolData())
                .setAssignments(List.of(new SyncGroupRequestAssignment()
                        .setAssignment(Utils.toArray(MessageUtil.toByteBufferAccessor(original, TAKE_OVER_VERSION)
                                .buffer()))));
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.SYNC_GROUP;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, SyncGroupRequestData request) {
        boolean namesProtocol = request.protocolType() != null && request.protocolName() != null;
        Errors refusal = !authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())
                ? Errors.GROUP_AUTHORIZATION_FAILED
                : context.apiVersion() >= 5 && !namesProtocol
                        ? Errors.INCONSISTENT_GROUP_PROTOCOL
                        : request.groupId().isEmpty() ? Errors.INVALID_GROUP_ID : Errors.NONE;
        if (refusal != Errors.NONE) {
            return Future.succeededFuture(refused(refusal));
        }
        if (NodeApis.NODE.getPrincipalType().equals(context.principal().getPrincipalType())
                && request.memberId().isEmpty()) {
            ByteBuffer bytes = ByteBuffer.wrap(request.assignments().getFirst().assignment());
            DescribedGroup original = new DescribedGroup(new ByteBufferAccessor(bytes), TAKE_OVER_VERSION);
            return groups.ask(new AdminRequest.TakeOver(request.groupId(), original))
                    .map(reply ->
                            refused(reply.map(AdminRequest.Done.class, AdminRequest.Done::error, error -> error)));
        }
        return groups.ask(context, request.groupId(), request)
                .map(reply -> reply.response(SyncGroupResponseData.class, SyncGroupApi::refusedBy));
    }

    /**
     * The rebalance ended with the former coordinator, so members have to join again. Clients do not expect
     * COORDINATOR_LOAD_IN_PROGRESS here, and fail on it.
     */
    private static SyncGroupResponseData refusedBy(Errors coordinator) {
        return refused(coordinator == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.REBALANCE_IN_PROGRESS : coordinator);
    }

    private static SyncGroupResponseData refused(Errors error) {
        return new SyncGroupResponseData().setErrorCode(error.code());
    }
}
