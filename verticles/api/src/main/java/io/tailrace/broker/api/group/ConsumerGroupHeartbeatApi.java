// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.group.MemberConnections;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ConsumerGroupHeartbeat, key 68, versions 0 and 1 (KIP-848).
 *
 * <p>This handler checks authorization: the member needs READ on the group and DESCRIBE on each topic that it names. The group's coordinator
 * handles the request. In version 0 the broker makes the ids of new members, from version 1 on the members do (KIP-1082).
 */
public record ConsumerGroupHeartbeatApi(
        GroupCoordinators groups, MemberConnections connections, MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<ConsumerGroupHeartbeatRequestData> {

    private static final short FIRST_WITH_OWN_IDS = 1;

    @Override
    public ApiKeys key() {
        return ApiKeys.CONSUMER_GROUP_HEARTBEAT;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ConsumerGroupHeartbeatRequestData request) {
        if (GroupFeature.CONSUMER.isOff(metadata)) {
            return Future.succeededFuture(
                    refused(Errors.UNSUPPORTED_VERSION).setErrorMessage(GroupFeature.CONSUMER.message()));
        }
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(refused(Errors.GROUP_AUTHORIZATION_FAILED));
        }
        List<String> names = request.subscribedTopicNames();
        if (names != null && !names.stream().allMatch(topic -> mayDescribe(context, topic))) {
            return Future.succeededFuture(refused(Errors.TOPIC_AUTHORIZATION_FAILED));
        }
        if (context.apiVersion() < FIRST_WITH_OWN_IDS
                && joins(request)
                && request.memberId().isBlank()) {
            request.setMemberId(Uuid.randomUuid().toString());
        }
        connections.asks(context.connectionId());
        return groups.ask(context, request.groupId(), request, topic -> mayDescribe(context, topic))
                .map(reply ->
                        reply.response(ConsumerGroupHeartbeatResponseData.class, ConsumerGroupHeartbeatApi::refused))
                .map(response -> heard(context, request.groupId(), response));
    }

    private static boolean joins(ConsumerGroupHeartbeatRequestData request) {
        return request.memberEpoch() == ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;
    }

    private ConsumerGroupHeartbeatResponseData heard(
            RequestContext context, String groupId, ConsumerGroupHeartbeatResponseData response) {
        if (response.errorCode() == Errors.NONE.code() && response.memberEpoch() >= 0) {
            connections.heard(context.connectionId(), groupId, response.memberId());
        }
        return response;
    }

    private boolean mayDescribe(RequestContext context, String topic) {
        return authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, topic);
    }

    private static ConsumerGroupHeartbeatResponseData refused(Errors error) {
        return new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
