// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * ConsumerGroupDescribe, key 69, versions 0 and 1 (KIP-848).
 *
 * <p>Consumer groups only. For other ids the response has GROUP_ID_NOT_FOUND, and tools send DescribeGroups next. If
 * the client may not describe a topic of the group, the response has TOPIC_AUTHORIZATION_FAILED and no members. From
 * version 1 on it has the protocol of each member (KIP-1099).
 */
public final class ConsumerGroupDescribeApi implements KafkaApi<ConsumerGroupDescribeRequestData> {

    private static final GroupDescriptions.Format<DescribedGroup> FORMAT = new GroupDescriptions.Format<>(
            GroupType.CONSUMER,
            DescribedGroup.class,
            DescribedGroup::errorCode,
            ConsumerGroupDescribeApi::topics,
            DescribedGroup::setAuthorizedOperations,
            ConsumerGroupDescribeApi::refused);

    private final GroupDescriptions descriptions;
    private final MetadataView metadata;

    public ConsumerGroupDescribeApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
        this.metadata = metadata;
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.CONSUMER_GROUP_DESCRIBE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ConsumerGroupDescribeRequestData request) {
        return descriptions
                .describe(
                        context,
                        request.groupIds(),
                        request.includeAuthorizedOperations(),
                        GroupFeature.CONSUMER.isOff(metadata),
                        FORMAT)
                .map(described -> new ConsumerGroupDescribeResponseData().setGroups(described));
    }

    private static Stream<String> topics(DescribedGroup group) {
        return group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        Stream.of(member.assignment(), member.targetAssignment())
                                .flatMap(assignment -> assignment.topicPartitions().stream())
                                .map(TopicPartitions::topicName)));
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
