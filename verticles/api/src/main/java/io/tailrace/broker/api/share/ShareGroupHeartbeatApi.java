// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.CoordinatorTopics;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.share.ShareRequest;
import io.tailrace.cluster.group.share.ShareRequest.Beaten;
import io.tailrace.cluster.group.share.ShareRequest.Heartbeat;
import io.tailrace.cluster.group.share.ShareRequest.Preparation;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.share.ShareKey;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * ShareGroupHeartbeat, key 76, version 1 (KIP-932): a member of a share group joins, reports, subscribes and leaves with this one request.
 *
 * <p>The first member to name a topic has its partitions prepared with the share coordinator, and its response waits for that for a moment: so it begins to
 * read at once, and not after further heartbeats.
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
        Heartbeat beat = new Heartbeat(
                request.groupId(),
                request.memberId(),
                request.memberEpoch(),
                request.rackId(),
                context.clientId(),
                context.remote().getAddress().toString(),
                names);
        return groups.ask(beat)
                .compose(reply -> reply instanceof GroupReply.Answered(Beaten beaten)
                                && !beaten.toPrepare().isEmpty()
                        ? prepare(beat, beaten, reply)
                        : Future.succeededFuture(reply))
                .map(reply ->
                        reply.map(Beaten.class, beaten -> response(beat, beaten), ShareGroupHeartbeatApi::refused));
    }

    /** Has partitions prepared, and asks again for the member: it may read them now. */
    private Future<GroupReply> prepare(Heartbeat beat, Beaten beaten, GroupReply reply) {
        Preparation wanted = beaten.toPrepare();
        Set<PartitionId> done = new HashSet<>();
        return topics.find(Topic.SHARE_GROUP_STATE_TOPIC_NAME)
                .compose(found -> {
                    List<Future<?>> all = new ArrayList<>();
                    wanted.starts().forEach((partition, start) -> {
                        ShareKey key = new ShareKey(beat.groupId(), partition.topicId(), partition.partition());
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
                .compose(all -> groups.ask(new ShareRequest.Prepared(beat.groupId(), done)))
                .compose(prepared -> done.isEmpty()
                        ? Future.succeededFuture(reply)
                        : groups.ask(beat.again(beaten.memberEpoch())).map(again -> whole(again, reply)));
    }

    /** Keeps the first reply unless the second has something newer. */
    private static GroupReply whole(GroupReply again, GroupReply first) {
        return again instanceof GroupReply.Answered(Beaten newer)
                        && newer.error() == Errors.NONE
                        && newer.assignment() != null
                ? again
                : first;
    }

    private static ShareGroupHeartbeatResponseData response(Heartbeat beat, Beaten beaten) {
        if (beaten.error() != Errors.NONE) {
            return refused(beaten.error()).setErrorMessage(beaten.message());
        }
        return new ShareGroupHeartbeatResponseData()
                .setMemberId(beat.memberId())
                .setMemberEpoch(beaten.memberEpoch())
                .setHeartbeatIntervalMs(beaten.heartbeatIntervalMs())
                .setAssignment(assignment(beaten.assignment()));
    }

    private static @Nullable Assignment assignment(@Nullable Set<PartitionId> partitions) {
        if (partitions == null) {
            return null;
        }
        Map<Uuid, List<Integer>> byTopic = new TreeMap<>();
        partitions.forEach(partition -> byTopic.computeIfAbsent(partition.topicId(), topic -> new ArrayList<>())
                .add(partition.partition()));
        Assignment assignment = new Assignment();
        byTopic.forEach((topicId, numbers) -> assignment
                .topicPartitions()
                .add(new TopicPartitions().setTopicId(topicId).setPartitions(numbers)));
        return assignment;
    }

    private static ShareGroupHeartbeatResponseData refused(Errors error) {
        return new ShareGroupHeartbeatResponseData().setErrorCode(error.code()).setErrorMessage(error.message());
    }
}
