// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions and assignments of a classic group, and how its leader assigns partitions. It uses the assignors of Kafka's
 * own clients, so that all members agree. Pure.
 */
public final class GroupAssignment {

    static final String COOPERATIVE = CooperativeStickyAssignor.COOPERATIVE_STICKY_ASSIGNOR_NAME;
    static final String RANGE = RangeAssignor.RANGE_ASSIGNOR_NAME;

    private static final Node[] NO_NODES = {};

    private GroupAssignment() {}

    /** Encodes a member's topics and owned partitions. */
    static byte[] subscription(
            Collection<String> topics, Collection<TopicPartition> owned, int generation, @Nullable String rack) {
        ConsumerProtocolSubscription subscription = new ConsumerProtocolSubscription()
                .setTopics(List.copyOf(new TreeSet<>(topics)))
                .setRackId(rack)
                .setGenerationId(generation);
        for (TopicPartition partition : owned) {
            ConsumerProtocolSubscription.TopicPartition topic =
                    subscription.ownedPartitions().find(partition.topic());
            if (topic == null) {
                topic = new ConsumerProtocolSubscription.TopicPartition().setTopic(partition.topic());
                subscription.ownedPartitions().add(topic);
            }
            topic.partitions().add(partition.partition());
        }
        return write(ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION, subscription);
    }

    private static Subscription subscription(JoinGroupResponseMember member) {
        ByteBuffer bytes = ByteBuffer.wrap(member.metadata());
        short version = (short) Math.min(bytes.getShort(), ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION);
        ConsumerProtocolSubscription read = new ConsumerProtocolSubscription(new ByteBufferAccessor(bytes), version);
        List<TopicPartition> owned = new ArrayList<>();
        read.ownedPartitions().forEach(topic -> topic.partitions()
                .forEach(partition -> owned.add(new TopicPartition(topic.topic(), partition))));
        Subscription subscription = new Subscription(
                read.topics(),
                read.userData() == null ? null : read.userData().duplicate(),
                owned,
                read.generationId(),
                Optional.ofNullable(read.rackId()));
        subscription.setGroupInstanceId(Optional.ofNullable(member.groupInstanceId()));
        return subscription;
    }

    /** Returns all topics to which any member subscribes. */
    static Set<String> topics(List<JoinGroupResponseMember> members) {
        Set<String> topics = new HashSet<>();
        members.forEach(member -> topics.addAll(subscription(member).topics()));
        return topics;
    }

    /**
     * Assigns the partitions to the members.
     *
     * @param assignor the name of the assignor
     * @param partitions the partition count of each existing topic
     */
    static List<SyncGroupRequestAssignment> share(
            String assignor, List<JoinGroupResponseMember> members, Map<String, Integer> partitions) {
        Map<String, Subscription> subscriptions = new HashMap<>();
        members.forEach(member -> subscriptions.put(member.memberId(), subscription(member)));
        List<PartitionInfo> infos = new ArrayList<>();
        partitions.forEach((topic, count) -> {
            for (int partition = 0; partition < count; partition++) {
                infos.add(new PartitionInfo(topic, partition, Node.noNode(), NO_NODES, NO_NODES));
            }
        });
        ConsumerPartitionAssignor chosen =
                assignor.equals(COOPERATIVE) ? new CooperativeStickyAssignor() : new RangeAssignor();
        Map<String, Assignment> shares = chosen.assign(
                        new Cluster("", List.of(), infos, Set.of(), Set.of()), new GroupSubscription(subscriptions))
                .groupAssignment();
        List<SyncGroupRequestAssignment> assignments = new ArrayList<>();
        shares.forEach((member, share) -> assignments.add(
                new SyncGroupRequestAssignment().setMemberId(member).setAssignment(write(share.partitions()))));
        return assignments;
    }

    private static byte[] write(List<TopicPartition> partitions) {
        ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
        for (TopicPartition partition : partitions) {
            ConsumerProtocolAssignment.TopicPartition topic =
                    assignment.assignedPartitions().find(partition.topic());
            if (topic == null) {
                topic = new ConsumerProtocolAssignment.TopicPartition().setTopic(partition.topic());
                assignment.assignedPartitions().add(topic);
            }
            topic.partitions().add(partition.partition());
        }
        return write(ConsumerProtocolAssignment.LOWEST_SUPPORTED_VERSION, assignment);
    }

    /** Encodes a message with its version as a prefix. */
    private static byte[] write(short version, Message message) {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer bytes = ByteBuffer.allocate(Short.BYTES + message.size(cache, version));
        message.write(new ByteBufferAccessor(bytes.putShort(version)), cache, version);
        return bytes.array();
    }

    /** Decodes an assignment. It has no bytes if the member gets no partitions. */
    public static Set<TopicPartition> partitions(byte[] bytes) {
        Set<TopicPartition> partitions = new HashSet<>();
        if (bytes.length > 0) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            short version = (short) Math.min(in.getShort(), ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION);
            new ConsumerProtocolAssignment(new ByteBufferAccessor(in), version)
                    .assignedPartitions()
                    .forEach(topic -> topic.partitions()
                            .forEach(partition -> partitions.add(new TopicPartition(topic.topic(), partition))));
        }
        return partitions;
    }
}
