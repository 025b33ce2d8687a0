// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.CommittedOffset;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.group.OffsetRequest.Fetched;
import io.tailrace.cluster.group.OffsetRequest.FetchedOffset;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * OffsetFetch, key 9, versions 1 to 10.
 *
 * <p>A partition without a commit has offset -1 and no error. Null topics (2 on) ask for all that the client may see.
 * {@code require_stable} (7 on, KIP-447) gives UNSTABLE_OFFSET_COMMIT where an open transaction has staged an offset.
 * Batches of groups from version 8 on (KIP-709), KIP-848 members from 9, topic ids from 10 on. A loading coordinator
 * returns COORDINATOR_LOAD_IN_PROGRESS, because a consumer without offsets would start over. One that is cut off from
 * the controller may have been replaced, and returns NOT_COORDINATOR. Offsets of an earlier topic with the same name
 * are not returned.
 */
public record OffsetFetchApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<OffsetFetchRequestData> {

    private static final int FIRST_WITH_TOPIC_IDS = 10;

    @Override
    public ApiKeys key() {
        return ApiKeys.OFFSET_FETCH;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, OffsetFetchRequestData request) {
        if (context.apiVersion() < 8) {
            return fetch(context, grouped(request), request.requireStable()).map(OffsetFetchApi::ungrouped);
        }
        List<Future<OffsetFetchResponseGroup>> fetched = new ArrayList<>();
        request.groups().forEach(group -> fetched.add(fetch(context, group, request.requireStable())));
        return Future.all(fetched).map(all -> new OffsetFetchResponseData().setGroups(all.list()));
    }

    private static OffsetFetchRequestGroup grouped(OffsetFetchRequestData request) {
        OffsetFetchRequestGroup group =
                new OffsetFetchRequestGroup().setGroupId(request.groupId()).setMemberId(null);
        if (request.topics() == null) {
            return group.setTopics(null);
        }
        return group.setTopics(request.topics().stream()
                .map(topic -> new OffsetFetchRequestTopics()
                        .setName(topic.name())
                        .setPartitionIndexes(topic.partitionIndexes()))
                .toList());
    }

    private static OffsetFetchResponseData ungrouped(OffsetFetchResponseGroup group) {
        OffsetFetchResponseData response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
        for (OffsetFetchResponseTopics topic : group.topics()) {
            OffsetFetchResponseTopic single = new OffsetFetchResponseTopic().setName(topic.name());
            response.topics().add(single);
            topic.partitions().forEach(partition -> single.partitions()
                    .add(new OffsetFetchResponsePartition()
                            .setPartitionIndex(partition.partitionIndex())
                            .setCommittedOffset(partition.committedOffset())
                            .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                            .setMetadata(partition.metadata())
                            .setErrorCode(partition.errorCode())));
        }
        return response;
    }

    /** Fetches the offsets of one group for the authorized topics. The response keeps the request's topic order. */
    private Future<OffsetFetchResponseGroup> fetch(
            RequestContext context, OffsetFetchRequestGroup group, boolean requireStable) {
        if (!authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.GROUP, group.groupId())) {
            return Future.succeededFuture(refused(context, group, Errors.GROUP_AUTHORIZATION_FAILED));
        }

        ClusterImage image = metadata.image();
        List<TopicPartition> wanted = group.topics() == null ? null : new ArrayList<>();
        List<OffsetFetchResponseTopics> waiting = new ArrayList<>();
        OffsetFetchResponseGroup response = new OffsetFetchResponseGroup().setGroupId(group.groupId());
        if (wanted != null) {
            for (OffsetFetchRequestTopics topic : group.topics()) {
                String name = context.apiVersion() >= FIRST_WITH_TOPIC_IDS
                        ? image.topic(topic.topicId()).map(TopicImage::name).orElse("")
                        : topic.name();
                Errors error = name.isEmpty()
                        ? Errors.UNKNOWN_TOPIC_ID
                        : authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, name)
                                ? Errors.NONE
                                : Errors.TOPIC_AUTHORIZATION_FAILED;
                if (error == Errors.NONE) {
                    OffsetFetchResponseTopics answer = answer(image, name);
                    response.topics().add(answer);
                    topic.partitionIndexes().forEach(index -> {
                        wanted.add(new TopicPartition(name, index));
                        waiting.add(answer);
                    });
                } else {
                    response.topics().add(refused(topic, error));
                }
            }
        }
        return groups.ask(new OffsetRequest.Fetch(
                        group.groupId(), group.memberId(), group.memberEpoch(), requireStable, wanted))
                .map(reply -> reply.map(
                        Fetched.class,
                        fetched -> {
                            if (fetched.error() != Errors.NONE) {
                                return refused(context, group, fetched.error());
                            }
                            return wanted == null
                                    ? fillAll(context, image, response, fetched.offsets())
                                    : fill(image, response, waiting, fetched.offsets());
                        },
                        error -> refused(context, group, error)));
    }

    /** Adds the offsets of explicitly requested partitions, in request order. */
    private static OffsetFetchResponseGroup fill(
            ClusterImage image,
            OffsetFetchResponseGroup response,
            List<OffsetFetchResponseTopics> waiting,
            List<FetchedOffset> offsets) {
        for (int i = 0; i < offsets.size(); i++) {
            waiting.get(i).partitions().add(partition(image, offsets.get(i)));
        }
        return response;
    }

    /** Adds all offsets of the group, except those of topics that the client may not describe. */
    private OffsetFetchResponseGroup fillAll(
            RequestContext context,
            ClusterImage image,
            OffsetFetchResponseGroup response,
            List<FetchedOffset> offsets) {
        Map<String, OffsetFetchResponseTopics> topics = new LinkedHashMap<>();
        for (FetchedOffset fetched : offsets) {
            String name = fetched.partition().topic();
            boolean isRepresentable = context.apiVersion() < FIRST_WITH_TOPIC_IDS
                    || image.topics().containsKey(name);
            if (isRepresentable
                    && !isOfDeletedTopic(image, fetched)
                    && authorizer.has(context, AclOperation.DESCRIBE, ResourceType.TOPIC, name)) {
                topics.computeIfAbsent(name, first -> answer(image, name))
                        .partitions()
                        .add(partition(image, fetched));
            }
        }
        response.topics().addAll(topics.values());
        return response;
    }

    private static OffsetFetchResponseTopics answer(ClusterImage image, String topic) {
        return new OffsetFetchResponseTopics()
                .setName(topic)
                .setTopicId(image.topic(topic).map(TopicImage::id).orElse(Uuid.ZERO_UUID));
    }

    private static OffsetFetchResponsePartitions partition(ClusterImage image, FetchedOffset fetched) {
        return partition(
                fetched.partition().partition(),
                isOfDeletedTopic(image, fetched) ? CommittedOffset.NONE : fetched.offset(),
                fetched.error());
    }

    /**
     * Returns true if the offset belongs to a deleted topic with the same name. A consumer that used it would skip
     * records of the new topic.
     */
    private static boolean isOfDeletedTopic(ClusterImage image, FetchedOffset fetched) {
        Uuid committedIn = fetched.offset().topicId();
        TopicImage topic = image.topics().get(fetched.partition().topic());
        return topic != null && !committedIn.equals(Uuid.ZERO_UUID) && !committedIn.equals(topic.id());
    }

    private static OffsetFetchResponsePartitions partition(int index, CommittedOffset offset, Errors error) {
        return new OffsetFetchResponsePartitions()
                .setPartitionIndex(index)
                .setCommittedOffset(offset.offset())
                .setCommittedLeaderEpoch(offset.leaderEpoch())
                .setMetadata(offset.metadata())
                .setErrorCode(error.code());
    }

    private static OffsetFetchResponseTopics refused(OffsetFetchRequestTopics topic, Errors error) {
        return new OffsetFetchResponseTopics()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitions(topic.partitionIndexes().stream()
                        .map(index -> partition(index, CommittedOffset.NONE, error))
                        .toList());
    }

    /** Version 1 has no error for the group: each partition carries it. */
    private static OffsetFetchResponseGroup refused(
            RequestContext context, OffsetFetchRequestGroup group, Errors error) {
        OffsetFetchResponseGroup response =
                new OffsetFetchResponseGroup().setGroupId(group.groupId()).setErrorCode(error.code());
        if (context.apiVersion() < 2) {
            group.topics().forEach(topic -> response.topics().add(refused(topic, error)));
        }
        return response;
    }
}
