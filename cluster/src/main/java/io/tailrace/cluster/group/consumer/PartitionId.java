// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/** A partition identified by topic id, so that the partitions of a recreated topic are different. */
public record PartitionId(Uuid topicId, int partition) implements Comparable<PartitionId> {

    /** Groups partition numbers by topic id, as Kafka's messages and records list them. */
    public static NavigableMap<Uuid, List<Integer>> byTopic(Collection<PartitionId> partitions) {
        NavigableMap<Uuid, List<Integer>> topics = new TreeMap<>();
        partitions.forEach(partition -> topics.computeIfAbsent(partition.topicId(), topic -> new ArrayList<>())
                .add(partition.partition()));
        return topics;
    }

    @Override
    public int compareTo(PartitionId other) {
        int byTopic = topicId.compareTo(other.topicId);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }
}
