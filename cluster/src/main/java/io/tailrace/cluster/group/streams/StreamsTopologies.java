// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.streams.Topology.Copartitioned;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import io.tailrace.cluster.group.streams.Topology.TopicSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.jspecify.annotations.Nullable;

/** Converts topologies of Kafka Streams from heartbeats, and into descriptions. */
public final class StreamsTopologies {

    private static final Comparator<Copartitioned> ANY_ORDER = Comparator.comparing(Copartitioned::toString);

    private StreamsTopologies() {}

    public static @Nullable Topology read(StreamsGroupHeartbeatRequestData.@Nullable Topology sent) {
        return sent == null
                ? null
                : new Topology(
                        sent.epoch(),
                        sent.subtopologies().stream()
                                .map(subtopology -> new Subtopology(
                                        subtopology.subtopologyId(),
                                        subtopology.sourceTopics(),
                                        subtopology.sourceTopicRegex(),
                                        specs(subtopology.stateChangelogTopics()),
                                        subtopology.repartitionSinkTopics(),
                                        specs(subtopology.repartitionSourceTopics()),
                                        copartitioned(subtopology.copartitionGroups())))
                                .toList());
    }

    /**
     * Converts and sorts the copartition groups. Clients send them in hash order, and equal topologies must compare
     * equal.
     */
    private static List<Copartitioned> copartitioned(List<StreamsGroupHeartbeatRequestData.CopartitionGroup> groups) {
        return groups.stream()
                .map(group -> new Copartitioned(
                        group.sourceTopics().stream().sorted().toList(),
                        group.sourceTopicRegex().stream().sorted().toList(),
                        group.repartitionSourceTopics().stream().sorted().toList()))
                .sorted(ANY_ORDER)
                .toList();
    }

    private static List<TopicSpec> specs(List<StreamsGroupHeartbeatRequestData.TopicInfo> topics) {
        return topics.stream()
                .map(topic -> {
                    SortedMap<String, String> configs = new TreeMap<>();
                    topic.topicConfigs().forEach(config -> configs.put(config.key(), config.value()));
                    return new TopicSpec(topic.name(), topic.partitions(), topic.replicationFactor(), configs);
                })
                .toList();
    }

    /** @param partitions the partition counts of internal topics, by name */
    static StreamsGroupDescribeResponseData.@Nullable Topology described(
            @Nullable Topology topology, Map<String, Integer> partitions) {
        return topology == null
                ? null
                : new StreamsGroupDescribeResponseData.Topology()
                        .setEpoch(topology.epoch())
                        .setSubtopologies(topology.subtopologies().stream()
                                .map(subtopology -> new StreamsGroupDescribeResponseData.Subtopology()
                                        .setSubtopologyId(subtopology.id())
                                        .setSourceTopics(subtopology.sourceTopics())
                                        .setRepartitionSinkTopics(subtopology.repartitionSinks())
                                        .setStateChangelogTopics(described(subtopology.changelogs(), partitions))
                                        .setRepartitionSourceTopics(
                                                described(subtopology.repartitionSources(), partitions)))
                                .toList());
    }

    private static List<StreamsGroupDescribeResponseData.TopicInfo> described(
            List<TopicSpec> topics, Map<String, Integer> partitions) {
        return topics.stream()
                .map(topic -> new StreamsGroupDescribeResponseData.TopicInfo()
                        .setName(topic.name())
                        .setPartitions(partitions.getOrDefault(topic.name(), topic.partitions()))
                        .setReplicationFactor(topic.replicationFactor())
                        .setTopicConfigs(topic.configs().entrySet().stream()
                                .map(config -> new StreamsGroupDescribeResponseData.KeyValue()
                                        .setKey(config.getKey())
                                        .setValue(config.getValue()))
                                .toList()))
                .toList();
    }
}
