// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH;

import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * A group member that a test adds with {@link InMemoryBroker#join}. It takes partitions from the application's members,
 * reads nothing, and gives them back when it leaves.
 */
public final class TestMember implements AutoCloseable {

    private static final int REBALANCE_TIMEOUT_MS = 300_000;
    private static final String CLIENT_ID = "test-member";
    private static final short VERSION = 1;

    private final BrokerLock broker;
    private final MemoryTopics topics;
    private final GroupHandlers groups;
    private final String groupId;
    private final String memberId;
    private final List<String> topicNames;
    private final Runnable onLeave;
    private Set<PartitionId> partitions = Set.of();
    private int epoch = JOIN_GROUP_MEMBER_EPOCH;
    private boolean isMember = true;

    TestMember(
            BrokerLock broker,
            MemoryTopics topics,
            GroupHandlers groups,
            String groupId,
            List<String> topicNames,
            java.util.function.Consumer<TestMember> onLeave) {
        this.broker = broker;
        this.topics = topics;
        this.groups = groups;
        this.groupId = groupId;
        this.memberId = groups.newMemberId();
        this.topicNames = topicNames;
        this.onLeave = () -> onLeave.accept(this);
    }

    /** Sends heartbeats until its epoch and assignment are stable. The caller must hold the broker's lock. */
    void report() {
        boolean isNew = true;
        while (isNew && isMember) {
            boolean joins = epoch == JOIN_GROUP_MEMBER_EPOCH;
            ConsumerGroupHeartbeatRequestData heartbeat = heartbeat().setTopicPartitions(owned());
            if (joins) {
                heartbeat.setRebalanceTimeoutMs(REBALANCE_TIMEOUT_MS).setSubscribedTopicNames(topicNames);
            }
            List<ConsumerGroupHeartbeatResponseData> answers = new ArrayList<>(1);
            groups.coordinator().request(groups.request(groupId, heartbeat, CLIENT_ID, VERSION), answer -> {
                if (answer instanceof KafkaResponse response
                        && response.message() instanceof ConsumerGroupHeartbeatResponseData data) {
                    answers.add(data);
                }
            });
            isNew = !answers.isEmpty() && take(answers.get(0), joins);
        }
    }

    private boolean take(ConsumerGroupHeartbeatResponseData answer, boolean joins) {
        if (answer.errorCode() != Errors.NONE.code()) {
            partitions = Set.of();
            epoch = JOIN_GROUP_MEMBER_EPOCH;
            return !joins; // the group has removed the member, which joins again
        }
        Set<PartitionId> assigned = answer.assignment() == null ? partitions : new HashSet<>();
        if (answer.assignment() != null) {
            answer.assignment().topicPartitions().forEach(topic -> topic.partitions()
                    .forEach(partition -> assigned.add(new PartitionId(topic.topicId(), partition))));
        }
        boolean isNew = joins || answer.memberEpoch() != epoch || !assigned.equals(partitions);
        epoch = answer.memberEpoch();
        partitions = Set.copyOf(assigned);
        return isNew;
    }

    private ConsumerGroupHeartbeatRequestData heartbeat() {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(groupId)
                .setMemberId(memberId)
                .setMemberEpoch(epoch);
    }

    private List<TopicPartitions> owned() {
        List<TopicPartitions> owned = new ArrayList<>();
        PartitionId.byTopic(partitions)
                .forEach((topic, numbers) ->
                        owned.add(new TopicPartitions().setTopicId(topic).setPartitions(numbers)));
        return owned;
    }

    /** Returns the partitions that this member currently owns. */
    public Set<TopicPartition> partitions() {
        return broker.locked(() -> {
            Set<TopicPartition> all = new HashSet<>();
            for (PartitionId each : partitions) {
                String topic = topics.image().topicNames().get(each.topicId());
                if (topic != null) {
                    all.add(new TopicPartition(topic, each.partition()));
                }
            }
            return all;
        });
    }

    /**
     * Waits until this member owns enough partitions. The application's members first finish the records that they are
     * processing.
     *
     * @param count the minimum number of partitions
     * @throws AssertionError after 20 seconds
     */
    public Set<TopicPartition> awaitPartitions(int count) {
        broker.await(
                () -> partitions.size() >= count,
                () -> "the member has " + partitions.size() + " of " + count + " partitions of the group " + groupId);
        return partitions();
    }

    /** Leaves the group, which gives the partitions to the other members. */
    public void leave() {
        broker.change(() -> {
            if (isMember) {
                isMember = false;
                epoch = LEAVE_GROUP_MEMBER_EPOCH;
                groups.coordinator().request(groups.request(groupId, heartbeat(), CLIENT_ID, VERSION), left -> {});
                partitions = Set.of();
                onLeave.run();
            }
        });
    }

    /** Calls {@link #leave()}. */
    @Override
    public void close() {
        leave();
    }
}
