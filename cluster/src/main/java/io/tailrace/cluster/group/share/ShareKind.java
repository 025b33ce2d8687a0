// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.ModernKind;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.consumer.ReadRacks;
import io.tailrace.cluster.group.consumer.TopicCounts;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.ShareGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMetadataValue;

/**
 * Share groups (KIP-932). Applies their records, passes heartbeats to {@link ShareHeartbeats}, and handles admin
 * requests.
 */
public final class ShareKind extends ModernKind<ShareGroup> {

    /** A member's session timeout. Each heartbeat restarts it. */
    record Session(String groupId, String memberId) implements TimerKey {}

    /** The callback value for a write that removes a member. If the write is rejected, its session timer is restarted. */
    record Removed(String groupId, String memberId) implements GroupFollowUp {}

    private static final Refusal HAS_MEMBERS = new Refusal(Errors.NON_EMPTY_GROUP, "The group has members.");

    private final TopicCounts topics;
    private final ShareHeartbeats heartbeats;

    /** @param image the newest cluster image that this node knows */
    public ShareKind(ShareGroupSettings rules, GroupTable groups, Supplier<ClusterImage> image) {
        this(rules, groups, image, ReadRacks.NONE);
    }

    public ShareKind(ShareGroupSettings rules, GroupTable groups, Supplier<ClusterImage> image, ReadRacks racks) {
        super(ShareGroup.class, groups, new MemberChecks("share", "partitions", rules.maxSize()));
        this.topics = new TopicCounts(image, racks);
        this.heartbeats = new ShareHeartbeats(rules, groups, topics, members);
    }

    @Override
    public boolean serves(GroupRequest request) {
        return switch (request) {
            case AdminRequest.Describe it -> it.type() == GroupType.SHARE;
            case KafkaRequest it ->
                it.message() instanceof ShareGroupHeartbeatRequestData
                        || it.message() instanceof DescribeShareGroupOffsetsRequestData
                        || it.message() instanceof AlterShareGroupOffsetsRequestData
                        || it.message() instanceof DeleteShareGroupOffsetsRequestData;
            default -> request instanceof PartitionsPrepared;
        };
    }

    @Override
    public void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        GroupAnswer answer =
                switch (request) {
                    case KafkaRequest it -> decide(it, turn);
                    case AdminRequest.Describe it -> new KafkaResponse(describe(it.groupId()));
                    case PartitionsPrepared done -> new AdminRequest.Done(heartbeats.prepared(done, turn), null);
                    default -> throw new IllegalArgumentException("unexpected request: " + request.getClass());
                };
        turn.reply(ticket, answer);
    }

    private GroupAnswer decide(KafkaRequest request, Turn<GroupAnswer, GroupFollowUp> turn) {
        return switch (request.message()) {
            case ShareGroupHeartbeatRequestData beat -> heartbeats.decide(beat, request.client(), turn);
            case DescribeShareGroupOffsetsRequestData describe ->
                ShareOffsetsAnswer.of(find(request.groupId())
                        .<Set<PartitionId>>map(group -> group.topics().prepared())
                        .orElse(Set.of()));
            case AlterShareGroupOffsetsRequestData alter -> alterOffsets(request.groupId(), request.joins(), turn);
            case DeleteShareGroupOffsetsRequestData delete -> deleteOffsets(delete, turn);
            default ->
                throw new IllegalArgumentException(
                        "unexpected request: " + request.message().getClass());
        };
    }

    private DescribedGroup describe(String groupId) {
        DescribedGroup description = new DescribedGroup().setGroupId(groupId);
        ShareGroup group = find(groupId).orElse(null);
        if (group == null) {
            Refusal refusal = notFound(groupId);
            return description.setErrorCode(refusal.error().code()).setErrorMessage(refusal.message());
        }
        return description
                .setGroupState(group.stateName())
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName(ShareAssignor.NAME)
                .setMembers(group.members().stream().map(this::describe).toList());
    }

    /** Omits deleted topics from the assignment. */
    private Member describe(ShareMember member) {
        Assignment assignment = new Assignment();
        PartitionId.byTopic(member.assigned())
                .forEach((topicId, numbers) -> topics.name(topicId).ifPresent(name -> assignment
                        .topicPartitions()
                        .add(new TopicPartitions()
                                .setTopicId(topicId)
                                .setTopicName(name)
                                .setPartitions(numbers))));
        return new Member()
                .setMemberId(member.memberId())
                .setRackId(member.rackId())
                .setMemberEpoch(member.memberEpoch())
                .setClientId(member.clientId())
                .setClientHost(member.clientHost())
                .setSubscribedTopicNames(List.copyOf(member.topicNames()))
                .setAssignment(assignment);
    }

    /**
     * Handles the first step of AlterShareGroupOffsets. It creates the group if it does not exist, because offsets may
     * be set before the first member joins.
     */
    private ShareOffsetsAnswer alterOffsets(
            String groupId, boolean createsGroup, Turn<GroupAnswer, GroupFollowUp> turn) {
        Group existing = groups.get(groupId);
        if (existing != null && !(existing instanceof ShareGroup)) {
            return ShareOffsetsAnswer.refused(notFound(groupId));
        }
        if (existing != null && !existing.isEmpty()) {
            return ShareOffsetsAnswer.refused(HAS_MEMBERS);
        }
        if (existing == null && createsGroup) {
            turn.persist(ShareRecords.epoch(groupId, 1, 0));
        }
        int stateEpoch =
                find(groupId).map(group -> group.nextStateEpoch(turn.nowMs())).orElse(0);
        return new ShareOffsetsAnswer(Errors.NONE, null, Set.of(), stateEpoch);
    }

    private ShareOffsetsAnswer deleteOffsets(
            DeleteShareGroupOffsetsRequestData request, Turn<GroupAnswer, GroupFollowUp> turn) {
        ShareGroup group = find(request.groupId()).orElse(null);
        if (group == null) {
            return ShareOffsetsAnswer.refused(notFound(request.groupId()));
        }
        if (!group.isEmpty()) {
            return ShareOffsetsAnswer.refused(HAS_MEMBERS);
        }
        NavigableSet<String> names = new TreeSet<>();
        request.topics().forEach(topic -> names.add(topic.topicName()));
        SharedTopics known = group.topics();
        SharedTopics rest = known.without(topics.counts(names).keySet());
        var gone = new TreeSet<>(known.prepared());
        gone.addAll(known.preparing());
        gone.removeAll(rest.prepared());
        gone.removeAll(rest.preparing());
        if (!gone.isEmpty()) {
            turn.persist(ShareRecords.topics(group.groupId(), rest, this::name));
        }
        return ShareOffsetsAnswer.of(gone);
    }

    private String name(Uuid topicId) {
        return topics.name(topicId).orElse("");
    }

    @Override
    protected Optional<String> groupOf(ApiMessage recordKey) {
        return switch (recordKey) {
            case ShareGroupMetadataKey key -> Optional.of(key.groupId());
            case ShareGroupMemberMetadataKey key -> Optional.of(key.groupId());
            case ShareGroupTargetAssignmentMetadataKey key -> Optional.of(key.groupId());
            case ShareGroupTargetAssignmentMemberKey key -> Optional.of(key.groupId());
            case ShareGroupCurrentMemberAssignmentKey key -> Optional.of(key.groupId());
            case ShareGroupStatePartitionMetadataKey key -> Optional.of(key.groupId());
            default -> Optional.empty();
        };
    }

    @Override
    protected ShareGroup newGroup(String groupId) {
        return new ShareGroup(groupId, this, groups.journal());
    }

    @Override
    protected void put(ShareGroup group, ApiMessage recordKey, ApiMessage recordValue) {
        switch (recordValue) {
            case ShareGroupMetadataValue value -> group.setEpoch(value.epoch(), value.metadataHash());
            case ShareGroupTargetAssignmentMetadataValue value ->
                group.setTargetEpoch(value.assignmentEpoch(), value.assignmentTimestamp());
            case ShareGroupStatePartitionMetadataValue value -> group.setTopics(ShareRecords.read(value));
            case ShareGroupMemberMetadataValue value ->
                group.setSubscription(ShareRecords.read(((ShareGroupMemberMetadataKey) recordKey).memberId(), value));
            case ShareGroupTargetAssignmentMemberValue value ->
                group.setTarget(((ShareGroupTargetAssignmentMemberKey) recordKey).memberId(), ShareRecords.read(value));
            case ShareGroupCurrentMemberAssignmentValue value ->
                group.setAssignment(
                        ((ShareGroupCurrentMemberAssignmentKey) recordKey).memberId(),
                        value.memberEpoch(),
                        value.previousMemberEpoch(),
                        ShareRecords.read(value));
            default -> throw new IllegalArgumentException("not a record of a share group: " + recordValue.getClass());
        }
    }

    @Override
    protected void remove(ShareGroup group, ApiMessage recordKey) {
        switch (recordKey) {
            case ShareGroupMetadataKey key -> groups.remove(key.groupId());
            case ShareGroupTargetAssignmentMetadataKey key -> group.setTargetEpoch(0, 0);
            case ShareGroupMemberMetadataKey key -> group.removeMember(key.memberId());
            case ShareGroupTargetAssignmentMemberKey key -> group.setTarget(key.memberId(), null);
            case ShareGroupStatePartitionMetadataKey key -> group.setTopics(SharedTopics.NONE);
            default -> {} // the assignment is removed with the member
        }
    }

    @Override
    public boolean owns(TimerKey timer) {
        return timer instanceof Session;
    }

    @Override
    public void onTimer(TimerKey timer, Turn<GroupAnswer, GroupFollowUp> turn) {
        Session silent = (Session) timer;
        find(silent.groupId()).ifPresent(group -> heartbeats.remove(group, silent.memberId(), turn));
    }

    @Override
    public boolean owns(GroupFollowUp followUp) {
        return followUp instanceof Removed;
    }

    @Override
    public void onRefused(GroupFollowUp followUp, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        Removed removed = (Removed) followUp;
        find(removed.groupId()).ifPresent(group -> heartbeats.keepAlive(group, removed.memberId(), turn));
    }

    @Override
    protected void startTimers(ShareGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        group.members().forEach(member -> heartbeats.keepAlive(group, member.memberId(), turn));
    }
}
