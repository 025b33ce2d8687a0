// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.metadata.ClusterImage;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;

/** Describes a streams group: its topology, and the partitions that each member's tasks read. */
final class StreamsTasks {

    private final DescribedGroup group;
    private final ClusterImage image;
    private final Map<String, List<String>> reads = new HashMap<>();

    StreamsTasks(DescribedGroup group, ClusterImage image) {
        this.group = group;
        this.image = image;
        subtopologies(group).forEach(part -> reads.put(part.subtopologyId(), reads(part)));
    }

    /** Describes each subtopology: its source, sink and state topics. */
    static JsonArray topology(DescribedGroup group) {
        JsonArray parts = new JsonArray();
        subtopologies(group)
                .forEach(part -> parts.add(new JsonObject()
                        .put("id", part.subtopologyId())
                        .put("reads", new JsonArray(reads(part)))
                        .put("writes", new JsonArray(part.repartitionSinkTopics()))
                        .put("keeps", new JsonArray(names(part.stateChangelogTopics())))));
        return parts;
    }

    private static List<Subtopology> subtopologies(DescribedGroup group) {
        return group.topology() == null || group.topology().subtopologies() == null
                ? List.of()
                : group.topology().subtopologies();
    }

    private static List<String> reads(Subtopology part) {
        List<String> topics = new ArrayList<>(part.sourceTopics());
        topics.addAll(names(part.repartitionSourceTopics()));
        return topics;
    }

    private static List<String> names(List<TopicInfo> topics) {
        return topics.stream().map(TopicInfo::name).toList();
    }

    List<MemberSummary> members() {
        return group.members().stream().map(this::summary).toList();
    }

    private MemberSummary summary(Member member) {
        return new MemberSummary(
                member.memberId(),
                member.instanceId(),
                member.clientId(),
                member.clientHost(),
                member.assignment().activeTasks().stream()
                        .flatMap(tasks -> partitions(tasks).stream())
                        .toList());
    }

    private List<TopicPartition> partitions(TaskIds tasks) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (String topic : reads.getOrDefault(tasks.subtopologyId(), List.of())) {
            tasks.partitions().stream()
                    .filter(partition -> image.partition(topic, partition).isPresent())
                    .forEach(partition -> partitions.add(new TopicPartition(topic, partition)));
        }
        return partitions;
    }
}
