// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes Kafka's embedded consumer protocol: the payload of a classic consumer's JoinGroup and SyncGroup. It
 * uses topic names, while groups use topic ids, so topics that do not exist are omitted.
 */
final class EmbeddedProtocol {

    private EmbeddedProtocol() {}

    /**
     * A parsed subscription.
     *
     * @param owned the partitions that the member reports; empty for eager members, which revoke all before they join
     */
    record Subscribed(NavigableSet<String> topics, @Nullable String rackId, NavigableSet<PartitionId> owned) {}

    /** Parses a subscription. Returns empty if the bytes are malformed. */
    static Optional<Subscribed> subscription(byte[] bytes, TopicCounts topics) {
        try {
            ConsumerProtocolSubscription read =
                    ConsumerProtocol.deserializeConsumerProtocolSubscription(ByteBuffer.wrap(bytes));
            NavigableSet<PartitionId> owned = new TreeSet<>();
            read.ownedPartitions().forEach(topic -> topic.partitions()
                    .forEach(number -> topics.partition(topic.topic(), number).ifPresent(owned::add)));
            return Optional.of(new Subscribed(new TreeSet<>(read.topics()), read.rackId(), owned));
        } catch (RuntimeException malformed) {
            // The parser throws different exceptions for truncated, oversized and invalid input.
            return Optional.empty();
        }
    }

    /** Parses an assignment; zero bytes are an empty assignment. Returns empty if the bytes are malformed. */
    static Optional<NavigableSet<PartitionId>> assignment(byte[] bytes, TopicCounts topics) {
        NavigableSet<PartitionId> assigned = new TreeSet<>();
        if (bytes.length == 0) {
            return Optional.of(assigned);
        }
        try {
            ConsumerProtocol.deserializeConsumerProtocolAssignment(ByteBuffer.wrap(bytes))
                    .assignedPartitions()
                    .forEach(topic -> topic.partitions().forEach(number -> topics.partition(topic.topic(), number)
                            .ifPresent(assigned::add)));
            return Optional.of(assigned);
        } catch (RuntimeException malformed) {
            // The parser throws different exceptions for truncated, oversized and invalid input.
            return Optional.empty();
        }
    }

    /**
     * Returns true if an assignment contains more than partitions: data of a custom assignor, which the coordinator
     * cannot compute.
     */
    static boolean hasUserData(byte[] assignment) {
        if (assignment.length == 0) {
            return false;
        }
        ByteBuffer userData = ConsumerProtocol.deserializeConsumerProtocolAssignment(ByteBuffer.wrap(assignment))
                .userData();
        return userData != null && userData.hasRemaining();
    }

    /** Serializes an assignment in the same version as the member's subscription, which must be valid. */
    static byte[] assignment(Set<PartitionId> partitions, byte[] subscription, TopicCounts topics) {
        List<TopicPartition> named = new ArrayList<>(partitions.size());
        partitions.forEach(partition -> topics.name(partition.topicId())
                .ifPresent(name -> named.add(new TopicPartition(name, partition.partition()))));
        short version = ConsumerProtocol.deserializeVersion(ByteBuffer.wrap(subscription));
        ByteBuffer written = ConsumerProtocol.serializeAssignment(new Assignment(named), version);
        byte[] bytes = new byte[written.remaining()];
        written.get(bytes);
        return bytes;
    }
}
