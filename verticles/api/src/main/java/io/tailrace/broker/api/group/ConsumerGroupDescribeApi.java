// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ConsumerGroupDescribe, key 69, versions 0 and 1 (KIP-848).
 *
 * <p>Consumer groups only. For other ids the response has GROUP_ID_NOT_FOUND, and tools send DescribeGroups next. If the client may not
 * describe a topic of the group, the response has TOPIC_AUTHORIZATION_FAILED and no members. From version 1 on it has the protocol of each
 * member (KIP-1099).
 */
public final class ConsumerGroupDescribeApi implements KafkaApi<ConsumerGroupDescribeRequestData> {

    private final GroupDescriptions descriptions;
    private final MetadataView metadata;
    private final Authorizer authorizer;

    public ConsumerGroupDescribeApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
        this.metadata = metadata;
        this.authorizer = authorizer;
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
                        new GroupDescriptions.Kind<>(
                                GroupFeature.CONSUMER.isOff(metadata),
                                groupId -> new AdminRequest.Describe(GroupType.CONSUMER, groupId),
                                KafkaResponse.class,
                                (groupId, response) -> authorized(
                                        context,
                                        (DescribedGroup) response.message(),
                                        request.includeAuthorizedOperations()),
                                ConsumerGroupDescribeApi::refused))
                .map(described -> new ConsumerGroupDescribeResponseData().setGroups(described));
    }

    private DescribedGroup authorized(RequestContext context, DescribedGroup group, boolean operations) {
        if (group.groupId().isEmpty()) {
            return refused("", Errors.INVALID_GROUP_ID);
        }
        if (group.errorCode() != Errors.NONE.code()) {
            return group;
        }
        return topics(group)
                        .allMatch(topic -> authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, topic))
                ? group.setAuthorizedOperations(descriptions.operations(context, group.groupId(), operations))
                : refused(group.groupId(), Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    private static Stream<String> topics(DescribedGroup group) {
        return group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        Stream.of(member.assignment(), member.targetAssignment())
                                .flatMap(assignment -> assignment.topicPartitions().stream())
                                .map(TopicPartitions::topicName)))
                .distinct();
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
