// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.CoordinatorTopics;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.share.PartitionsPrepared;
import io.tailrace.cluster.group.share.ShareOffsetsAnswer;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareKey;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * AlterShareGroupOffsets, key 91, version 0 (KIP-932): sets the start offsets of an empty share group, and discards its
 * delivery state in those partitions.
 */
public record AlterShareGroupOffsetsApi(
        GroupCoordinators groups,
        CoordinatorTopics topics,
        SharePreparation preparation,
        MetadataView metadata,
        Authorizer authorizer)
        implements KafkaApi<AlterShareGroupOffsetsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.ALTER_SHARE_GROUP_OFFSETS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, AlterShareGroupOffsetsRequestData request) {
        if (GroupFeature.SHARE.isOff(metadata)) {
            return refused(Errors.UNSUPPORTED_VERSION, Errors.UNSUPPORTED_VERSION.message());
        }
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return refused(Errors.GROUP_AUTHORIZATION_FAILED, Errors.GROUP_AUTHORIZATION_FAILED.message());
        }
        if (request.groupId().isEmpty()) {
            return refused(Errors.INVALID_GROUP_ID, Errors.INVALID_GROUP_ID.message());
        }
        // The coordinator gets only the topics with a valid partition, and creates no group if there is none.
        AlterShareGroupOffsetsRequestData accepted = request.duplicate();
        accepted.topics().removeIf(topic -> topic.partitions().stream()
                .noneMatch(partition -> refusal(context, topic.topicName(), partition) == Errors.NONE));
        return groups.ask(context, request.groupId(), accepted)
                .compose(reply -> reply.map(
                        ShareOffsetsAnswer.class,
                        reset -> reset.error() == Errors.NONE
                                ? topics.find(Topic.SHARE_GROUP_STATE_TOPIC_NAME)
                                        .compose(there -> move(context, request, reset.stateEpoch()))
                                : refused(reset.error(), reset.message()),
                        error -> refused(error, error.message())));
    }

    private Future<AlterShareGroupOffsetsResponseData> move(
            RequestContext context, AlterShareGroupOffsetsRequestData request, int stateEpoch) {
        ClusterImage image = metadata.image();
        AlterShareGroupOffsetsResponseData response = new AlterShareGroupOffsetsResponseData();
        Set<PartitionId> done = new HashSet<>();
        List<Future<?>> moved = new ArrayList<>();
        for (AlterShareGroupOffsetsRequestTopic topic : request.topics()) {
            Optional<TopicImage> known = image.topic(topic.topicName());
            AlterShareGroupOffsetsResponseTopic answer =
                    new AlterShareGroupOffsetsResponseTopic().setTopicName(topic.topicName());
            known.ifPresent(it -> answer.setTopicId(it.id()));
            response.responses().add(answer);
            for (AlterShareGroupOffsetsRequestPartition partition : topic.partitions()) {
                AlterShareGroupOffsetsResponsePartition one =
                        new AlterShareGroupOffsetsResponsePartition().setPartitionIndex(partition.partitionIndex());
                answer.partitions().add(one);
                Errors refusal = refusal(context, topic.topicName(), partition);
                if (known.isEmpty() || refusal != Errors.NONE) {
                    fill(one, refusal);
                } else {
                    PartitionId id = new PartitionId(known.get().id(), partition.partitionIndex());
                    ShareKey key = new ShareKey(request.groupId(), id.topicId(), id.partition());
                    moved.add(preparation
                            .reset(key, stateEpoch, partition.startOffset())
                            .onSuccess(error -> {
                                fill(one, error);
                                if (error == Errors.NONE) {
                                    done.add(id);
                                }
                            }));
                }
            }
        }
        return Future.all(moved)
                .compose(all -> groups.ask(new PartitionsPrepared(request.groupId(), done)))
                .map(groupReply -> groupReply.map(
                        AdminRequest.Done.class, known -> response, error -> new AlterShareGroupOffsetsResponseData()
                                .setErrorCode(error.code())
                                .setErrorMessage(error.message())));
    }

    /** Returns the error that prevents a change of this partition's offset, or NONE. */
    private Errors refusal(RequestContext context, String topic, AlterShareGroupOffsetsRequestPartition partition) {
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.TOPIC, topic)) {
            return Errors.TOPIC_AUTHORIZATION_FAILED;
        }
        int count =
                metadata.image().topic(topic).map(it -> it.partitions().size()).orElse(0);
        if (partition.partitionIndex() < 0 || partition.partitionIndex() >= count) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        return partition.startOffset() < SavedShare.UNDECIDED ? Errors.INVALID_REQUEST : Errors.NONE;
    }

    private static void fill(AlterShareGroupOffsetsResponsePartition answer, Errors error) {
        answer.setErrorCode(error.code()).setErrorMessage(error == Errors.NONE ? null : error.message());
    }

    private static Future<AlterShareGroupOffsetsResponseData> refused(Errors error, @Nullable String message) {
        return Future.succeededFuture(new AlterShareGroupOffsetsResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message));
    }
}
