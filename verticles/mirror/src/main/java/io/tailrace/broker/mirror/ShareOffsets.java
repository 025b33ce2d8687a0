// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;

/**
 * Translates between the start offsets of share groups and committed offsets, so that {@link GroupCopy} handles share
 * groups and consumer groups alike.
 */
final class ShareOffsets {
    static final int VERSION = 0;

    private ShareOffsets() {}

    static DescribeShareGroupOffsetsRequestData describe(String group) {
        return new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(null)));
    }

    static OffsetFetchResponseData asCommitted(DescribeShareGroupOffsetsResponseData response) {
        var group = response.groups().getFirst();
        return new OffsetFetchResponseData()
                .setErrorCode(group.errorCode())
                .setTopics(group.topics().stream()
                        .map(topic -> new OffsetFetchResponseTopic()
                                .setName(topic.topicName())
                                .setPartitions(topic.partitions().stream()
                                        .map(it -> new OffsetFetchResponsePartition()
                                                .setPartitionIndex(it.partitionIndex())
                                                .setCommittedOffset(it.startOffset())
                                                .setErrorCode(it.errorCode()))
                                        .toList()))
                        .toList());
    }

    static AlterShareGroupOffsetsRequestData alter(OffsetCommitRequestData commit) {
        AlterShareGroupOffsetsRequestData request =
                new AlterShareGroupOffsetsRequestData().setGroupId(commit.groupId());
        commit.topics().forEach(topic -> request.topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(topic.name())
                        .setPartitions(topic.partitions().stream()
                                .map(it -> new AlterShareGroupOffsetsRequestPartition()
                                        .setPartitionIndex(it.partitionIndex())
                                        .setStartOffset(it.committedOffset()))
                                .toList())));
        return request;
    }

    static DeleteShareGroupOffsetsRequestData delete(OffsetDeleteRequestData delete) {
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(delete.groupId())
                .setTopics(delete.topics().stream()
                        .map(topic -> new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic.name()))
                        .toList());
    }

    static Stream<Short> errors(DeleteShareGroupOffsetsResponseData response) {
        return Stream.concat(
                Stream.of(response.errorCode()), response.responses().stream().map(it -> it.errorCode()));
    }

    static Stream<Short> errors(AlterShareGroupOffsetsResponseData response) {
        return Stream.concat(
                Stream.of(response.errorCode()),
                response.responses().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(it -> it.errorCode()));
    }
}
