// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.wire.Cluster;
import io.tailrace.client.cli.wire.CommandException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;

/** Share groups (KIP-932): several members may have one partition, and records behind the first open one may be done with. */
final class ShareGroups {

    /**
     * How far a group is in a partition.
     *
     * @param next the oldest record that is not done with; -1 before the first one was read
     * @param behind how many records are not done with
     */
    record Progress(long next, long behind) {}

    private ShareGroups() {}

    static boolean isOne(ListedGroup group) {
        return group.groupType().equalsIgnoreCase("share");
    }

    /** Of groups that {@code node} coordinates. */
    static List<GroupMembers> members(Cluster cluster, int node, List<String> groups) {
        List<GroupMembers> found = new ArrayList<>();
        if (groups.isEmpty()) {
            return found;
        }
        cluster.node(
                        node,
                        new ShareGroupDescribeRequestData().setGroupIds(groups),
                        new ShareGroupDescribeResponseData())
                .groups()
                .forEach(group -> {
                    CommandException.check("group " + group.groupId(), group.errorCode(), group.errorMessage());
                    Map<TopicPartition, String> owners = new HashMap<>();
                    group.members().forEach(member -> member.assignment()
                            .topicPartitions()
                            .forEach(topic -> topic.partitions()
                                    .forEach(partition -> owners.merge(
                                            new TopicPartition(topic.topicName(), partition),
                                            member.clientId() + member.clientHost(),
                                            (one, other) -> one + ", " + other))));
                    found.add(new GroupMembers(
                            group.groupId(), group.groupState(), group.members().size(), owners));
                });
        return found;
    }

    /** By group, of groups that {@code node} coordinates. */
    static Map<String, Map<TopicPartition, Progress>> progress(Cluster cluster, int node, List<String> groups) {
        Map<String, Map<TopicPartition, Progress>> all = new HashMap<>();
        if (groups.isEmpty()) {
            return all;
        }
        DescribeShareGroupOffsetsRequestData request = new DescribeShareGroupOffsetsRequestData()
                .setGroups(groups.stream()
                        .map(group -> new DescribeShareGroupOffsetsRequestGroup()
                                .setGroupId(group)
                                .setTopics(null))
                        .toList());
        cluster.node(node, request, new DescribeShareGroupOffsetsResponseData())
                .groups()
                .forEach(group -> {
                    CommandException.check("group " + group.groupId(), group.errorCode(), group.errorMessage());
                    Map<TopicPartition, Progress> partitions = new HashMap<>();
                    group.topics().forEach(topic -> topic.partitions()
                            .forEach(partition -> partitions.put(
                                    new TopicPartition(topic.topicName(), partition.partitionIndex()),
                                    new Progress(partition.startOffset(), Math.max(0, partition.lag())))));
                    all.put(group.groupId(), partitions);
                });
        return all;
    }
}
