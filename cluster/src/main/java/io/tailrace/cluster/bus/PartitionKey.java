// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * One partition of one incarnation of a topic. The topic's id identifies it, not the name, so a recreated topic is never mistaken
 * for the old one (KAFKA-12257).
 *
 * @param topic name of the topic; not compared
 */
public record PartitionKey(Uuid topicId, String topic, int partition) {

    public static PartitionKey of(TopicImage topic, int partition) {
        return new PartitionKey(topic.id(), topic.name(), partition);
    }

    /**
     * Returns the shard that owns a partition, in [0, shardCount). It hashes the topic's name rather than its id,
     * because a recreated topic uses the same directory and so must be written by the same thread. Consecutive
     * partitions go to consecutive shards, so that even a topic with few partitions is spread evenly.
     */
    public static int shard(String topic, int partition, int shardCount) {
        return Math.floorMod(topic.hashCode() + partition, shardCount);
    }

    /** Returns the shard of this partition; see {@link #shard(String, int, int)}. */
    public int shard(int shardCount) {
        return shard(topic, partition, shardCount);
    }

    /** Looks this partition up in an image. */
    public Optional<PartitionImage> in(ClusterImage image) {
        return image.topic(topicId)
                .filter(known -> partition < known.partitions().size())
                .map(known -> known.partitions().get(partition));
    }

    public TopicPartition topicPartition() {
        return new TopicPartition(topic, partition);
    }

    /** Hashes only half of the topic id, which suffices because ids are random. */
    @Override
    public int hashCode() {
        return Long.hashCode(topicId.getLeastSignificantBits()) * 31 + partition;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PartitionKey key && key.partition == partition && key.topicId.equals(topicId);
    }
}
