// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.share.ShareStates;
import io.tailrace.cluster.group.share.ShareOffsetsAnswer;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * DeleteShareGroupOffsets, key 92, version 0 (KIP-932): deletes the state that an empty share group has for these
 * topics.
 */
public record DeleteShareGroupOffsetsApi(
        GroupCoordinators groups, ShareStates states, MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<DeleteShareGroupOffsetsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DELETE_SHARE_GROUP_OFFSETS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DeleteShareGroupOffsetsRequestData request) {
        if (GroupFeature.SHARE.isOff(metadata)) {
            return Future.succeededFuture(refused(Errors.UNSUPPORTED_VERSION, null));
        }
        if (!authorizer.allows(context, AclOperation.DELETE, ResourceType.GROUP, request.groupId())) {
            return Future.succeededFuture(refused(Errors.GROUP_AUTHORIZATION_FAILED, null));
        }
        if (request.groupId().isEmpty()) {
            return Future.succeededFuture(refused(Errors.INVALID_GROUP_ID, null));
        }
        ClusterImage image = metadata.image();
        DeleteShareGroupOffsetsResponseData response = new DeleteShareGroupOffsetsResponseData();
        Map<Uuid, List<DeleteShareGroupOffsetsResponseTopic>> answers = new HashMap<>();
        DeleteShareGroupOffsetsRequestData accepted =
                new DeleteShareGroupOffsetsRequestData().setGroupId(request.groupId());
        for (DeleteShareGroupOffsetsRequestTopic topic : request.topics()) {
            DeleteShareGroupOffsetsResponseTopic answer =
                    new DeleteShareGroupOffsetsResponseTopic().setTopicName(topic.topicName());
            response.responses().add(answer);
            Optional<TopicImage> known = image.topic(topic.topicName());
            if (!authorizer.allows(context, AclOperation.READ, ResourceType.TOPIC, topic.topicName())) {
                fill(answer, Errors.TOPIC_AUTHORIZATION_FAILED);
            } else if (known.isEmpty()) {
                fill(answer, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            } else {
                accepted.topics().add(topic);
                answers.computeIfAbsent(known.get().id(), first -> new ArrayList<>())
                        .add(answer);
            }
        }
        return groups.ask(context, request.groupId(), accepted)
                .compose(reply -> reply.map(
                        ShareOffsetsAnswer.class,
                        deleted -> {
                            if (deleted.error() != Errors.NONE) {
                                return Future.succeededFuture(refused(deleted.error(), deleted.message()));
                            }
                            Set<Uuid> unread = new HashSet<>(answers.keySet());
                            deleted.partitions().forEach(partition -> unread.remove(partition.topicId()));
                            answers.forEach((topicId, all) -> all.forEach(answer -> {
                                if (unread.contains(topicId)) {
                                    fill(answer, Errors.UNKNOWN_TOPIC_OR_PARTITION);
                                } else {
                                    fill(answer.setTopicId(topicId), Errors.NONE);
                                }
                            }));
                            return states.deleteAll(request.groupId(), deleted.partitions())
                                    .map(response);
                        },
                        error -> Future.succeededFuture(refused(error, null))));
    }

    private static void fill(DeleteShareGroupOffsetsResponseTopic answer, Errors error) {
        answer.setErrorCode(error.code()).setErrorMessage(error == Errors.NONE ? null : error.message());
    }

    private static DeleteShareGroupOffsetsResponseData refused(Errors error, @Nullable String message) {
        return new DeleteShareGroupOffsetsResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message == null ? error.message() : message);
    }
}
