// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.api.group.GroupDescriptions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * ShareGroupDescribe, key 77, version 1 (KIP-932): share groups only; any other id is GROUP_ID_NOT_FOUND. Topics that
 * are gone are left out of assignments. A group with a topic that the caller may not describe is answered with
 * TOPIC_AUTHORIZATION_FAILED and no members.
 */
public final class ShareGroupDescribeApi implements KafkaApi<ShareGroupDescribeRequestData> {

    private static final GroupDescriptions.Format<DescribedGroup> FORMAT = new GroupDescriptions.Format<>(
            GroupType.SHARE,
            DescribedGroup.class,
            DescribedGroup::errorCode,
            ShareGroupDescribeApi::topics,
            DescribedGroup::setAuthorizedOperations,
            ShareGroupDescribeApi::refused);

    private final GroupDescriptions descriptions;
    private final MetadataView metadata;

    public ShareGroupDescribeApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
        this.metadata = metadata;
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.SHARE_GROUP_DESCRIBE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ShareGroupDescribeRequestData request) {
        return descriptions
                .describe(
                        context,
                        request.groupIds(),
                        request.includeAuthorizedOperations(),
                        GroupFeature.SHARE.isOff(metadata),
                        FORMAT)
                .map(described -> new ShareGroupDescribeResponseData().setGroups(described));
    }

    private static Stream<String> topics(DescribedGroup group) {
        return group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        member.assignment().topicPartitions().stream().map(TopicPartitions::topicName)));
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
