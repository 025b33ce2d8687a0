// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.EmptySince;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.ModernKind;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.classic.Handover;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupPartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupRegularExpressionKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupRegularExpressionValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataValue;

/**
 * Consumer groups (KIP-848). Applies their records, and removes members when their timers expire. {@link ConsumerHeartbeats}
 * handles heartbeats, {@link ClassicMembers} the requests of members that use the classic protocol.
 *
 * <p>A member of the consumer protocol that joins an empty classic group replaces it; the offsets stay.
 * {@link Migration} converts classic groups that have members, and converts them back.
 */
public final class ConsumerKind extends ModernKind<ConsumerGroup> {

    /**
     * The callback value for a write that changes this group. If the write is rejected, the group's cached state is
     * dropped and its timers are restarted.
     */
    record Changed(String groupId) implements GroupFollowUp {}

    private final TopicCounts topics;
    private final ConsumerRebalance rebalance;
    private final ConsumerHeartbeats heartbeats;
    private final ConsumerDescriptions descriptions;
    private final ClassicMembers classicMembers;

    /**
     * @param classic converts live groups from and to the classic protocol
     * @param image the newest cluster image that this node knows
     */
    public ConsumerKind(
            ConsumerGroupSettings rules, GroupTable groups, Handover classic, Supplier<ClusterImage> image) {
        this(rules, groups, classic, image, ReadRacks.NONE);
    }

    public ConsumerKind(
            ConsumerGroupSettings rules,
            GroupTable groups,
            Handover classic,
            Supplier<ClusterImage> image,
            ReadRacks racks) {
        super(ConsumerGroup.class, groups, new MemberChecks("consumer", "partitions", rules.maxSize()));
        this.topics = new TopicCounts(image, racks);
        Migration migration = new Migration(rules, topics, classic, members);
        this.rebalance = new ConsumerRebalance(rules, groups, topics, migration);
        this.heartbeats = new ConsumerHeartbeats(groups, rebalance, migration, members);
        this.descriptions = new ConsumerDescriptions(topics);
        this.classicMembers = new ClassicMembers(rules, groups, topics, rebalance, migration);
    }

    TopicCounts topics() {
        return topics;
    }

    @Override
    public boolean serves(GroupRequest request) {
        return switch (request) {
            case AdminRequest.Describe it -> it.type() == GroupType.CONSUMER;
            case KafkaRequest it when it.message() instanceof ConsumerGroupHeartbeatRequestData -> true;
            default -> ClassicMembers.serves(request);
        };
    }

    @Override
    public void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        GroupAnswer answer =
                switch (request) {
                    case AdminRequest.Describe it -> new KafkaResponse(describe(it.groupId()));
                    case KafkaRequest(String id, ConsumerGroupHeartbeatRequestData heartbeat, Client client) ->
                        new KafkaResponse(heartbeats.handle(heartbeat, client, turn));
                    default -> classicMembers.decide(request, turn);
                };
        turn.reply(ticket, answer);
    }

    private DescribedGroup describe(String groupId) {
        return find(groupId).map(descriptions::describe).orElseGet(() -> {
            Refusal refusal = notFound(groupId);
            return new DescribedGroup()
                    .setGroupId(groupId)
                    .setErrorCode(refusal.error().code())
                    .setErrorMessage(refusal.message());
        });
    }

    @Override
    protected Optional<String> groupOf(ApiMessage recordKey) {
        return switch (recordKey) {
            case ConsumerGroupMetadataKey key -> Optional.of(key.groupId());
            case ConsumerGroupPartitionMetadataKey key -> Optional.of(key.groupId());
            case ConsumerGroupMemberMetadataKey key -> Optional.of(key.groupId());
            case ConsumerGroupTargetAssignmentMetadataKey key -> Optional.of(key.groupId());
            case ConsumerGroupTargetAssignmentMemberKey key -> Optional.of(key.groupId());
            case ConsumerGroupCurrentMemberAssignmentKey key -> Optional.of(key.groupId());
            case ConsumerGroupRegularExpressionKey key -> Optional.of(key.groupId());
            default -> Optional.empty();
        };
    }

    @Override
    protected ConsumerGroup newGroup(String groupId) {
        return new ConsumerGroup(groupId, this, groups.journal());
    }

    @Override
    protected void put(ConsumerGroup group, ApiMessage recordKey, ApiMessage recordValue) {
        switch (recordValue) {
            case ConsumerGroupMetadataValue value -> {
                group.setEpoch(value.epoch(), value.metadataHash());
                group.setEmptySince(EmptySince.read(value));
            }
            case ConsumerGroupTargetAssignmentMetadataValue value ->
                group.setTargetEpoch(value.assignmentEpoch(), value.assignmentTimestamp());
            case ConsumerGroupMemberMetadataValue value ->
                group.setSubscription(
                        ((ConsumerGroupMemberMetadataKey) recordKey).memberId(), ConsumerRecords.read(value));
            case ConsumerGroupTargetAssignmentMemberValue value ->
                group.setTarget(
                        ((ConsumerGroupTargetAssignmentMemberKey) recordKey).memberId(), ConsumerRecords.read(value));
            case ConsumerGroupCurrentMemberAssignmentValue value ->
                group.setAssignment(
                        ((ConsumerGroupCurrentMemberAssignmentKey) recordKey).memberId(), ConsumerRecords.read(value));
            case ConsumerGroupRegularExpressionValue value ->
                group.setRegex(
                        ((ConsumerGroupRegularExpressionKey) recordKey).regularExpression(),
                        ConsumerRecords.read(value));
            default -> group.setHasPartitionMetadata(true);
        }
    }

    @Override
    protected void remove(ConsumerGroup group, ApiMessage recordKey) {
        switch (recordKey) {
            case ConsumerGroupMetadataKey key -> groups.remove(key.groupId());
            case ConsumerGroupTargetAssignmentMetadataKey key -> group.setTargetEpoch(0, 0);
            case ConsumerGroupMemberMetadataKey key -> group.removeMember(key.memberId());
            case ConsumerGroupTargetAssignmentMemberKey key -> group.setTarget(key.memberId(), null);
            case ConsumerGroupCurrentMemberAssignmentKey key -> group.removeAssignment(key.memberId());
            case ConsumerGroupRegularExpressionKey key -> group.setRegex(key.regularExpression(), null);
            default -> group.setHasPartitionMetadata(false);
        }
    }

    @Override
    public boolean owns(TimerKey timer) {
        return timer instanceof ConsumerTimer;
    }

    @Override
    public void onTimer(TimerKey timer, Turn<GroupAnswer, GroupFollowUp> turn) {
        ConsumerTimer fired = (ConsumerTimer) timer;
        find(fired.groupId()).ifPresent(group -> {
            ConsumerMember member = group.member(fired.memberId());
            if (member != null && overdue(fired, member)) {
                rebalance.remove(group, List.of(member), turn);
            }
        });
    }

    private static boolean overdue(ConsumerTimer fired, ConsumerMember member) {
        return switch (fired) {
            case ConsumerTimer.Session session -> true;
            case ConsumerTimer.Revocation revocation -> ConsumerRebalance.awaitsRevocation(member);
            case ConsumerTimer.Join join -> member.subscription().usesClassic();
            case ConsumerTimer.Sync sync -> member.subscription().usesClassic();
        };
    }

    @Override
    public boolean owns(GroupFollowUp followUp) {
        return followUp instanceof Changed;
    }

    @Override
    public void onRefused(GroupFollowUp followUp, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        find(((Changed) followUp).groupId()).ifPresent(group -> {
            group.checkedTopics().forget();
            startTimers(group, turn);
        });
    }

    @Override
    protected void startTimers(ConsumerGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        group.members().forEach(member -> rebalance.startTimers(group, member, turn));
    }
}
