// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** The source's metadata at one moment. */
record SourceTopics(String clusterId, List<Integer> brokers, Map<String, MetadataResponseTopic> byName) {
    /** Returns the topic's identity in the form of {@link ImportState#source()}. */
    String identity(MetadataResponseTopic topic) {
        return ImportState.source(clusterId, topic.topicId());
    }

    /** Returns the topic that {@code copy} was made from; throws if the source does not have it. */
    MetadataResponseTopic original(TopicImage copy) {
        MetadataResponseTopic topic = byName.get(copy.name());
        if (topic == null || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
            throw new MirrorException("The source has no topic " + copy.name()
                    + " any more. Delete the copy, or switch it with --force.");
        }
        MirrorException.check("Topic " + copy.name() + " at the source", topic.errorCode(), null);
        if (!hasOriginal(copy)) {
            throw new MirrorException("The source has another topic " + copy.name()
                    + " now. Delete the copy, and the mirror copies the new one.");
        }
        return topic;
    }

    boolean hasOriginal(TopicImage copy) {
        MetadataResponseTopic topic = byName.get(copy.name());
        return topic != null
                && topic.errorCode() == 0
                && ImportState.of(copy).orElseThrow().source().equals(identity(topic));
    }

    Map<TopicPartition, MirrorSide.Leader> leaders(List<TopicImage> copies) {
        Map<TopicPartition, MirrorSide.Leader> all = new HashMap<>();
        copies.forEach(copy -> all.putAll(leaders(copy)));
        return all;
    }

    /** Returns the leaders of the topic that {@code copy} was made from; throws as {@link #original} does. */
    Map<TopicPartition, MirrorSide.Leader> leaders(TopicImage copy) {
        return original(copy).partitions().stream()
                .collect(Collectors.toMap(
                        it -> new TopicPartition(copy.name(), it.partitionIndex()),
                        it -> new MirrorSide.Leader(it.leaderId(), it.leaderEpoch())));
    }
}
