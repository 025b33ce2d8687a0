// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.streams;

import io.tailrace.broker.api.group.GroupDescriptions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * StreamsGroupDescribe, key 89, versions 0 and 1 (KIP-1071).
 *
 * <p>Streams groups only; any other id is GROUP_ID_NOT_FOUND. A group with a topic that the caller may not describe is answered with
 * TOPIC_AUTHORIZATION_FAILED and no members.
 */
public final class StreamsGroupDescribeApi implements KafkaApi<StreamsGroupDescribeRequestData> {

    // Values of the response's topology description status.
    private static final byte NOT_STORED = 1;
    private static final byte AVAILABLE = 3;

    private static final GroupDescriptions.Format<DescribedGroup> FORMAT = new GroupDescriptions.Format<>(
            GroupType.STREAMS,
            DescribedGroup.class,
            DescribedGroup::errorCode,
            StreamsGroupDescribeApi::topics,
            DescribedGroup::setAuthorizedOperations,
            StreamsGroupDescribeApi::refused);

    private final GroupDescriptions descriptions;
    private final MetadataView metadata;

    public StreamsGroupDescribeApi(GroupCoordinators groups, MetadataView metadata, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
        this.metadata = metadata;
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.STREAMS_GROUP_DESCRIBE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, StreamsGroupDescribeRequestData request) {
        return descriptions
                .describe(
                        context,
                        request.groupIds(),
                        request.includeAuthorizedOperations(),
                        GroupFeature.STREAMS.isOff(metadata),
                        FORMAT)
                .map(described -> new StreamsGroupDescribeResponseData()
                        .setGroups(described.stream()
                                .map(group -> select(group, request))
                                .toList()));
    }

    /** The coordinator always includes the topology description; this removes it unless the client asked for it. */
    private static DescribedGroup select(DescribedGroup group, StreamsGroupDescribeRequestData request) {
        if (!request.includeTopologyDescription() || group.errorCode() != Errors.NONE.code()) {
            return group.setTopologyDescription(null);
        }
        return group.setTopologyDescriptionStatus(group.topologyDescription() == null ? NOT_STORED : AVAILABLE);
    }

    private static Stream<String> topics(DescribedGroup group) {
        return Stream.ofNullable(group.topology())
                .flatMap(topology -> topology.subtopologies().stream())
                .flatMap(subtopology -> Stream.concat(
                        Stream.of(subtopology.sourceTopics(), subtopology.repartitionSinkTopics())
                                .flatMap(List::stream),
                        Stream.of(subtopology.repartitionSourceTopics(), subtopology.stateChangelogTopics())
                                .flatMap(List::stream)
                                .map(TopicInfo::name)));
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup()
                .setGroupId(groupId)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
