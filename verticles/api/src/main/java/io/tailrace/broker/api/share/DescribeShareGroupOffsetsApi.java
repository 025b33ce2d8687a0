// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.nodes.NodeApis;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DescribeShareGroupOffsets, key 90, versions 0 and 1 (KIP-932, KIP-1226): returns the start offsets of share groups,
 * in the requested partitions or in all that they have read. Version 1 adds the lag. The offset is -1 if the group has
 * never read the partition, or if the group or the partition does not exist.
 */
public final class DescribeShareGroupOffsetsApi implements KafkaApi<DescribeShareGroupOffsetsRequestData> {

    private final GroupCoordinators groups;
    private final MetadataView metadata;
    private final Authorizer authorizer;
    private final ShareLags lags;

    public DescribeShareGroupOffsetsApi(
            GroupCoordinators groups,
            ShareStates states,
            NodeApis nodes,
            MetadataView metadata,
            Authorizer authorizer) {
        this.groups = groups;
        this.metadata = metadata;
        this.authorizer = authorizer;
        this.lags = new ShareLags(states, nodes);
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DescribeShareGroupOffsetsRequestData request) {
        List<Future<DescribeShareGroupOffsetsResponseGroup>> answers = new ArrayList<>();
        request.groups().forEach(group -> answers.add(describe(context, group)));
        return Future.all(answers).map(all -> new DescribeShareGroupOffsetsResponseData().setGroups(all.list()));
    }

    private Future<DescribeShareGroupOffsetsResponseGroup> describe(
            RequestContext context, DescribeShareGroupOffsetsRequestGroup group) {
        if (GroupFeature.SHARE.isOff(metadata)) {
            return Future.succeededFuture(refused(group.groupId(), Errors.UNSUPPORTED_VERSION));
        }
        if (!authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.GROUP, group.groupId())) {
            return Future.succeededFuture(refused(group.groupId(), Errors.GROUP_AUTHORIZATION_FAILED));
        }
        return groups.ask(
                        context, group.groupId(), new DescribeShareGroupOffsetsRequestData().setGroups(List.of(group)))
                .compose(reply -> reply.map(
                        ShareOffsetsAnswer.class,
                        found -> describe(context, group, found),
                        error -> Future.succeededFuture(refused(group.groupId(), error))));
    }

    private Future<DescribeShareGroupOffsetsResponseGroup> describe(
            RequestContext context, DescribeShareGroupOffsetsRequestGroup group, ShareOffsetsAnswer found) {
        ClusterImage image = metadata.image();
        DescribeShareGroupOffsetsResponseGroup answer =
                new DescribeShareGroupOffsetsResponseGroup().setGroupId(group.groupId());
        List<Future<?>> filled = new ArrayList<>();
        boolean all = group.topics() == null;
        asked(image, group, found).forEach((name, partitions) -> {
            Optional<TopicImage> topic = image.topic(name);
            boolean allowed = authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, name);
            if (all && !allowed) {
                return;
            }
            DescribeShareGroupOffsetsResponseTopic topicAnswer = new DescribeShareGroupOffsetsResponseTopic()
                    .setTopicName(name)
                    .setTopicId(allowed ? topic.map(TopicImage::id).orElse(Uuid.ZERO_UUID) : Uuid.ZERO_UUID);
            answer.topics().add(topicAnswer);
            for (int partition : partitions) {
                DescribeShareGroupOffsetsResponsePartition one =
                        new DescribeShareGroupOffsetsResponsePartition().setPartitionIndex(partition);
                topicAnswer.partitions().add(one);
                if (!allowed) {
                    fill(one, new ShareLags.Progress(Errors.TOPIC_AUTHORIZATION_FAILED, -1, 0, -1));
                } else if (topic.isEmpty()
                        || partition < 0
                        || partition >= topic.get().partitions().size()) {
                    fill(one, new ShareLags.Progress(Errors.NONE, -1, 0, -1));
                } else {
                    filled.add(lags.progress(context, image, group.groupId(), topic.get(), partition)
                            .onSuccess(progress -> fill(one, progress)));
                }
            }
        });
        return Future.all(filled).map(answer);
    }

    private static Map<String, List<Integer>> asked(
            ClusterImage image, DescribeShareGroupOffsetsRequestGroup group, ShareOffsetsAnswer found) {
        Map<String, List<Integer>> asked = new TreeMap<>();
        List<DescribeShareGroupOffsetsRequestTopic> topics = group.topics();
        if (topics != null) {
            topics.forEach(topic -> asked.computeIfAbsent(topic.topicName(), first -> new ArrayList<>())
                    .addAll(topic.partitions()));
        } else {
            found.partitions().forEach(partition -> image.topic(partition.topicId())
                    .ifPresent(topic -> asked.computeIfAbsent(topic.name(), first -> new ArrayList<>())
                            .add(partition.partition())));
        }
        return asked;
    }

    private static void fill(DescribeShareGroupOffsetsResponsePartition answer, ShareLags.Progress progress) {
        answer.setErrorCode(progress.error().code())
                .setErrorMessage(
                        progress.error() == Errors.NONE
                                ? null
                                : progress.error().message())
                .setStartOffset(progress.startOffset())
                .setLeaderEpoch(progress.leaderEpoch())
                .setLag(progress.lag());
    }

    private static DescribeShareGroupOffsetsResponseGroup refused(String groupId, Errors error) {
        return new DescribeShareGroupOffsetsResponseGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
