// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.CoordinatorTopics;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.share.PartitionsPrepared;
import io.tailrace.cluster.group.share.ShareHeartbeatAnswer;
import io.tailrace.cluster.group.share.ShareHeartbeatAnswer.Preparation;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.share.ShareKey;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ShareGroupHeartbeat, key 76, version 1 (KIP-932): a member of a share group joins, stays alive, subscribes and leaves
 * with this request.
 *
 * <p>The first heartbeat that subscribes to a topic initializes its partitions at the share coordinator. The response
 * waits briefly for that, so that the member gets the partitions without another heartbeat.
 */
public record ShareGroupHeartbeatApi(
        GroupCoordinators groups,
        CoordinatorTopics topics,
        SharePreparation preparation,
        MetadataView metadata,
        Authorizer authorizer)
        implements KafkaApi<ShareGroupHeartbeatRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.SHARE_GROUP_HEARTBEAT;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ShareGroupHeartbeatRequestData request) {
        if (GroupFeature.SHARE.isOff(metadata)) {
            return Future.succeededFuture(refused(Errors.UNSUPPORTED_VERSION));
        }
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(refused(Errors.GROUP_AUTHORIZATION_FAILED));
        }
        if (!MemberIds.isValid(request.memberId())) {
            return Future.succeededFuture(refused(Errors.INVALID_REQUEST));
        }
        List<String> names = request.subscribedTopicNames();
        if (names != null
                && !names.stream()
                        .allMatch(topic ->
                                authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, topic))) {
            return Future.succeededFuture(refused(Errors.TOPIC_AUTHORIZATION_FAILED));
        }
        return groups.ask(context, request.groupId(), request)
                .compose(reply -> reply.map(
                        ShareHeartbeatAnswer.class,
                        answer -> answer.toPrepare().isEmpty()
                                ? Future.succeededFuture(answer.response())
                                : prepare(context, request, answer),
                        error -> Future.succeededFuture(refused(error))));
    }

    /** Initializes the partitions, and then repeats the heartbeat so that the response can assign them. */
    private Future<ShareGroupHeartbeatResponseData> prepare(
            RequestContext context, ShareGroupHeartbeatRequestData request, ShareHeartbeatAnswer first) {
        Preparation wanted = first.toPrepare();
        Set<PartitionId> done = new HashSet<>();
        return topics.find(Topic.SHARE_GROUP_STATE_TOPIC_NAME)
                .compose(found -> {
                    List<Future<?>> all = new ArrayList<>();
                    wanted.starts().forEach((partition, start) -> {
                        ShareKey key = new ShareKey(request.groupId(), partition.topicId(), partition.partition());
                        all.add(preparation
                                .initialise(key, wanted.stateEpoch(), start)
                                .onSuccess(error -> {
                                    if (error == Errors.NONE) {
                                        done.add(partition);
                                    }
                                }));
                    });
                    return Future.all(all);
                })
                .compose(all -> groups.ask(new PartitionsPrepared(request.groupId(), done)))
                .compose(prepared -> done.isEmpty()
                        ? Future.succeededFuture(first.response())
                        : repeat(context, request.groupId(), first.response()));
    }

    /** Sends another heartbeat for the member. Returns the first response unless the second has a new assignment. */
    private Future<ShareGroupHeartbeatResponseData> repeat(
            RequestContext context, String groupId, ShareGroupHeartbeatResponseData first) {
        ShareGroupHeartbeatRequestData heartbeat = new ShareGroupHeartbeatRequestData()
                .setGroupId(groupId)
                .setMemberId(first.memberId())
                .setMemberEpoch(first.memberEpoch());
        return groups.ask(context, groupId, heartbeat)
                .map(reply -> reply.map(ShareHeartbeatAnswer.class, ShareHeartbeatAnswer::response, error -> first))
                .map(second -> second.assignment() == null ? first : second);
    }

    private static ShareGroupHeartbeatResponseData refused(Errors error) {
        return new ShareGroupHeartbeatResponseData().setErrorCode(error.code()).setErrorMessage(error.message());
    }
}
