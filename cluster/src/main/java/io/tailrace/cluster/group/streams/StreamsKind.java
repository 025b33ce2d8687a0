// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupKind;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.MemberDisconnected;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.consumer.TopicCounts;
import io.tailrace.cluster.group.streams.StreamsRequest.Described;
import io.tailrace.cluster.group.streams.StreamsRequest.DescribedMember;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.StreamsGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTargetAssignmentMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue;

/**
 * Streams groups (KIP-1071). Applies their records, passes heartbeats to {@link StreamsHeartbeats}, and removes members when
 * their timers expire. The first member that joins an empty classic group replaces it; the offsets stay.
 */
public final class StreamsKind implements GroupKind {

    /** Something of this group was written; if that is refused, what was kept beside the log must be forgotten. */
    record Changed(String groupId) implements GroupFollowUp {}

    private final GroupTable groups;
    private final StreamsRebalance rebalance;
    private final MemberChecks members;
    private final StreamsHeartbeats heartbeats;

    /** @param image the newest cluster image that this node knows */
    public StreamsKind(StreamsRules rules, GroupTable groups, Supplier<ClusterImage> image) {
        TopicCounts topics = new TopicCounts(image);
        this.groups = groups;
        this.rebalance = new StreamsRebalance(rules, groups, topics);
        this.members = new MemberChecks("streams", "tasks", rules.maxSize());
        this.heartbeats = new StreamsHeartbeats(groups, rebalance, new EndpointMap(topics), members);
    }

    @Override
    public boolean serves(GroupRequest request) {
        return request instanceof StreamsRequest || request instanceof MemberDisconnected;
    }

    @Override
    public void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        GroupAnswer answer =
                switch (request) {
                    case StreamsRequest.Heartbeat beat -> heartbeats.decide(beat, turn);
                    case StreamsRequest.DescribeTopology report -> note(report);
                    case StreamsRequest.Describe describe -> describe(describe.groupId());
                    case MemberDisconnected gone -> disconnected(gone, turn);
                    default -> throw new IllegalArgumentException("not served: " + request.getClass());
                };
        turn.reply(ticket, answer);
    }

    /** The connection of a member closed: it has less time to show up than its session. */
    private AdminRequest.Done disconnected(MemberDisconnected gone, Turn<GroupAnswer, GroupFollowUp> turn) {
        find(gone.groupId()).ifPresent(group -> {
            StreamsMember member = group.member(gone.memberId());
            if (member != null && member.traits().instanceId() == null) {
                rebalance.expectWithin(group, member, gone.graceMs(), turn);
            }
        });
        return new AdminRequest.Done(Errors.NONE, null);
    }

    /** Kept beside the log: the next coordinator asks for it again. */
    private StreamsRequest.Noted note(StreamsRequest.DescribeTopology report) {
        StreamsGroup group = find(report.groupId()).orElse(null);
        if (group == null || group.member(report.memberId()) == null) {
            return new StreamsRequest.Noted(
                    Errors.UNKNOWN_MEMBER_ID, "Member " + report.memberId() + " is not a member of the group.");
        }
        if (group.topology()
                .filter(known -> known.epoch() == report.topologyEpoch())
                .isEmpty()) {
            return new StreamsRequest.Noted(
                    Errors.INVALID_REQUEST,
                    "The topology of the group is not that of epoch " + report.topologyEpoch() + ".");
        }
        if (report.description().isTooLong()) {
            group.soft().noteDescription(null);
            return new StreamsRequest.Noted(
                    Errors.INVALID_REQUEST,
                    "The description has more than " + TopologyDescription.MAX_CHARS + " characters.");
        }
        group.soft().noteDescription(report.description());
        return new StreamsRequest.Noted(Errors.NONE, null);
    }

    private Described describe(String groupId) {
        return find(groupId)
                .map(group -> new Described(
                        Errors.NONE,
                        null,
                        group.stateName(),
                        group.epoch(),
                        group.targetEpoch(),
                        TaskAssignor.NAME,
                        group.topology().orElse(null),
                        rebalance.plan(group).partitions(),
                        group.soft().description(),
                        group.members().stream()
                                .map(member -> new DescribedMember(
                                        member.memberId(),
                                        member.traits(),
                                        member.assignment().memberEpoch(),
                                        member.assignment().roles(),
                                        group.target(member.memberId())))
                                .toList()))
                .orElseGet(() -> {
                    Refusal refusal = members.notFound(groupId, groups.get(groupId));
                    return new Described(
                            refusal.error(), refusal.message(), "", 0, 0, "", null, Map.of(), null, List.of());
                });
    }

    private Optional<StreamsGroup> find(String groupId) {
        return groups.find(groupId, StreamsGroup.class);
    }

    @Override
    public boolean owns(ApiMessage recordKey) {
        return groupOf(recordKey).isPresent();
    }

    private static Optional<String> groupOf(ApiMessage recordKey) {
        return switch (recordKey) {
            case StreamsGroupMetadataKey key -> Optional.of(key.groupId());
            case StreamsGroupTopologyKey key -> Optional.of(key.groupId());
            case StreamsGroupMemberMetadataKey key -> Optional.of(key.groupId());
            case StreamsGroupTargetAssignmentMetadataKey key -> Optional.of(key.groupId());
            case StreamsGroupTargetAssignmentMemberKey key -> Optional.of(key.groupId());
            case StreamsGroupCurrentMemberAssignmentKey key -> Optional.of(key.groupId());
            default -> Optional.empty();
        };
    }

    @Override
    public void apply(CoordinatorRecord record) {
        String groupId = groupOf(record.key()).orElseThrow();
        if (record.value() == null) {
            find(groupId).ifPresent(group -> remove(group, record.key()));
        } else {
            put(findOrCreate(groupId), record.key(), record.value());
        }
    }

    private StreamsGroup findOrCreate(String groupId) {
        return groups.findOrCreate(groupId, StreamsGroup.class, id -> new StreamsGroup(id, this, groups.journal()));
    }

    private static void put(StreamsGroup group, ApiMessage recordKey, ApiMessage recordValue) {
        switch (recordValue) {
            case StreamsGroupMetadataValue value -> group.setEpoch(StreamsRecords.read(value));
            case StreamsGroupTopologyValue value -> group.setTopology(StreamsRecords.read(value));
            case StreamsGroupTargetAssignmentMetadataValue value ->
                group.setTargetEpoch(value.assignmentEpoch(), value.assignmentTimestamp());
            case StreamsGroupMemberMetadataValue value ->
                group.setTraits(((StreamsGroupMemberMetadataKey) recordKey).memberId(), StreamsRecords.read(value));
            case StreamsGroupTargetAssignmentMemberValue value ->
                group.setTarget(
                        ((StreamsGroupTargetAssignmentMemberKey) recordKey).memberId(), StreamsRecords.read(value));
            case StreamsGroupCurrentMemberAssignmentValue value ->
                group.setAssignment(
                        ((StreamsGroupCurrentMemberAssignmentKey) recordKey).memberId(), StreamsRecords.read(value));
            default -> throw new IllegalArgumentException("not a record of a streams group: " + recordValue);
        }
    }

    private void remove(StreamsGroup group, ApiMessage recordKey) {
        switch (recordKey) {
            case StreamsGroupMetadataKey key -> groups.remove(key.groupId());
            case StreamsGroupTopologyKey key -> group.setTopology(null);
            case StreamsGroupTargetAssignmentMetadataKey key -> group.setTargetEpoch(0, 0);
            case StreamsGroupMemberMetadataKey key -> group.removeMember(key.memberId());
            case StreamsGroupTargetAssignmentMemberKey key -> group.setTarget(key.memberId(), null);
            case StreamsGroupCurrentMemberAssignmentKey key -> group.removeAssignment(key.memberId());
            default -> throw new IllegalArgumentException("not a record of a streams group: " + recordKey);
        }
    }

    @Override
    public boolean owns(TimerKey timer) {
        return timer instanceof StreamsTimer;
    }

    @Override
    public void onTimer(TimerKey timer, Turn<GroupAnswer, GroupFollowUp> turn) {
        StreamsTimer fired = (StreamsTimer) timer;
        find(fired.groupId()).ifPresent(group -> {
            StreamsMember member = group.member(fired.memberId());
            if (member != null
                    && (fired instanceof StreamsTimer.Session
                            || member.assignment().state() == TaskAssignment.State.UNREVOKED_TASKS)) {
                rebalance.remove(group, member, turn);
            }
        });
    }

    @Override
    public boolean owns(GroupFollowUp followUp) {
        return followUp instanceof Changed;
    }

    @Override
    public void onRefused(GroupFollowUp followUp, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        find(((Changed) followUp).groupId()).ifPresent(group -> {
            group.soft().forget();
            group.members().forEach(member -> rebalance.arm(group, member, turn));
        });
    }

    @Override
    public void onLoaded(Turn<GroupAnswer, GroupFollowUp> turn) {
        for (Group each : groups.sorted()) {
            if (each instanceof StreamsGroup group) {
                group.members().forEach(member -> rebalance.arm(group, member, turn));
            }
        }
    }
}
