// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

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
import io.tailrace.cluster.group.MemberDisconnected;
import io.tailrace.cluster.group.ModernKind;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.consumer.TopicCounts;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescription;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateResponseData;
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
import org.jspecify.annotations.Nullable;

/**
 * Streams groups (KIP-1071). Applies their records, passes heartbeats to {@link StreamsHeartbeats}, and removes members when
 * their timers expire. The first member that joins an empty classic group replaces it; the offsets stay.
 */
public final class StreamsKind extends ModernKind<StreamsGroup> {

    /**
     * The callback value for a write that changes this group. If the write is rejected, the group's cached state is
     * dropped and its timers are restarted.
     */
    record Changed(String groupId) implements GroupFollowUp {}

    private final StreamsRebalance rebalance;
    private final StreamsHeartbeats heartbeats;

    /** @param image the newest cluster image that this node knows */
    public StreamsKind(StreamsGroupSettings rules, GroupTable groups, Supplier<ClusterImage> image) {
        super(StreamsGroup.class, groups, new MemberChecks("streams", "tasks", rules.maxSize()));
        TopicCounts topics = new TopicCounts(image);
        this.rebalance = new StreamsRebalance(rules, groups, topics);
        this.heartbeats = new StreamsHeartbeats(groups, rebalance, new EndpointMap(topics), members);
    }

    @Override
    public boolean serves(GroupRequest request) {
        return switch (request) {
            case AdminRequest.Describe it -> it.type() == GroupType.STREAMS;
            case KafkaRequest it ->
                it.message() instanceof StreamsGroupHeartbeatRequestData
                        || it.message() instanceof StreamsGroupTopologyDescriptionUpdateRequestData;
            default -> request instanceof MemberDisconnected;
        };
    }

    @Override
    public void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        GroupAnswer answer =
                switch (request) {
                    case KafkaRequest(String id, StreamsGroupHeartbeatRequestData heartbeat, Client client) ->
                        heartbeats.decide(Heartbeat.parse(heartbeat, client), turn);
                    case KafkaRequest(
                            String id,
                            StreamsGroupTopologyDescriptionUpdateRequestData update,
                            Client client) -> new KafkaResponse(updateDescription(update));
                    case AdminRequest.Describe it -> new KafkaResponse(describe(it.groupId()));
                    case MemberDisconnected gone -> disconnected(gone, turn);
                    default -> throw new IllegalArgumentException("unexpected request: " + request.getClass());
                };
        turn.reply(ticket, answer);
    }

    /** Shortens the session timeout of a dynamic member whose connection has closed. */
    private AdminRequest.Done disconnected(MemberDisconnected gone, Turn<GroupAnswer, GroupFollowUp> turn) {
        find(gone.groupId()).ifPresent(group -> {
            StreamsMember member = group.member(gone.memberId());
            if (member != null && member.metadata().instanceId() == null) {
                rebalance.expectWithin(group, member, gone.graceMs(), turn);
            }
        });
        return new AdminRequest.Done(Errors.NONE, null);
    }

    /**
     * Stores the topology description that a member has sent (KIP-1331). It is kept in memory only, so a new
     * coordinator requests it again.
     */
    private StreamsGroupTopologyDescriptionUpdateResponseData updateDescription(
            StreamsGroupTopologyDescriptionUpdateRequestData report) {
        StreamsGroup group = find(report.groupId()).orElse(null);
        if (group == null || group.member(report.memberId()) == null) {
            return updateResponse(
                    Errors.UNKNOWN_MEMBER_ID, "Member " + report.memberId() + " is not a member of the group.");
        }
        if (group.topology()
                .filter(known -> known.epoch() == report.topologyEpoch())
                .isEmpty()) {
            return updateResponse(
                    Errors.INVALID_REQUEST,
                    "The topology of the group is not that of epoch " + report.topologyEpoch() + ".");
        }
        TopologyDescription description = StreamsDescriptions.convert(report.topologyDescription());
        if (StreamsDescriptions.isTooLong(description)) {
            group.soft().noteDescription(null);
            return updateResponse(
                    Errors.INVALID_REQUEST,
                    "The description has more than " + StreamsDescriptions.MAX_CHARS + " characters.");
        }
        group.soft().noteDescription(description);
        return updateResponse(Errors.NONE, null);
    }

    private static StreamsGroupTopologyDescriptionUpdateResponseData updateResponse(
            Errors error, @Nullable String message) {
        return new StreamsGroupTopologyDescriptionUpdateResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }

    private DescribedGroup describe(String groupId) {
        return find(groupId)
                .map(group -> StreamsDescriptions.describe(group, rebalance.plan(group)))
                .orElseGet(() -> {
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
    protected StreamsGroup newGroup(String groupId) {
        return new StreamsGroup(groupId, this, groups.journal());
    }

    @Override
    protected void put(StreamsGroup group, ApiMessage recordKey, ApiMessage recordValue) {
        switch (recordValue) {
            case StreamsGroupMetadataValue value -> {
                group.setEpoch(StreamsRecords.read(value));
                group.setEmptySince(EmptySince.read(value));
            }
            case StreamsGroupTopologyValue value -> group.setTopology(StreamsRecords.read(value));
            case StreamsGroupTargetAssignmentMetadataValue value ->
                group.setTargetEpoch(value.assignmentEpoch(), value.assignmentTimestamp());
            case StreamsGroupMemberMetadataValue value ->
                group.setMetadata(((StreamsGroupMemberMetadataKey) recordKey).memberId(), StreamsRecords.read(value));
            case StreamsGroupTargetAssignmentMemberValue value ->
                group.setTarget(
                        ((StreamsGroupTargetAssignmentMemberKey) recordKey).memberId(), StreamsRecords.read(value));
            case StreamsGroupCurrentMemberAssignmentValue value ->
                group.setAssignment(
                        ((StreamsGroupCurrentMemberAssignmentKey) recordKey).memberId(), StreamsRecords.read(value));
            default -> throw new IllegalArgumentException("not a record of a streams group: " + recordValue);
        }
    }

    @Override
    protected void remove(StreamsGroup group, ApiMessage recordKey) {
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
            startTimers(group, turn);
        });
    }

    @Override
    protected void startTimers(StreamsGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        group.members().forEach(member -> rebalance.startTimers(group, member, turn));
    }
}
