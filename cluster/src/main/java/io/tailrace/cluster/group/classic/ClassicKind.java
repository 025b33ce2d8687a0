// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupKind;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.MemberDisconnected;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;

/**
 * The classic group protocol (JoinGroup, SyncGroup, Heartbeat, LeaveGroup), for any protocol type. {@link Joins} admits
 * members, {@link Rebalances} makes generations. The coordinator does not read metadata and assignments.
 *
 * <p>The log has one {@code GroupMetadataValue} for each completed rebalance, one when the last member has left, and
 * one when a static member returned under a new id. The next coordinator begins with the last of these, and members
 * that were in a rebalance join again.
 */
public final class ClassicKind implements GroupKind {

    /**
     * The callback value for the write of a generation's assignment. The waiting SyncGroup requests are answered when
     * that write is durable.
     */
    record AssignmentStored(String groupId, int generation) implements GroupFollowUp {}

    /**
     * The callback value for the write that deletes a classic group during its upgrade to the consumer protocol. If
     * that write is rejected, the classic group continues.
     */
    record Released(String groupId) implements GroupFollowUp {}

    private final GroupSettings rules;
    private final GroupTable groups;
    private final Rebalances rebalances;
    private final Joins joins;
    private final Handover handover;
    private final MemberMemory memory = new MemberMemory();

    public ClassicKind(GroupSettings rules, GroupTable groups) {
        this.rules = rules;
        this.groups = groups;
        this.rebalances = new Rebalances(rules);
        this.joins = new Joins(rules, rebalances);
        this.handover = new Handover(rules, groups, this, rebalances, joins);
    }

    /** Returns the object that converts groups from and to the classic protocol, for online migration (KIP-848). */
    public Handover handover() {
        return handover;
    }

    /**
     * Puts an empty classic group in the place of an empty group of another kind. Its record restarts the retention of
     * the offsets, which would otherwise count from their commits if no member completes its join.
     */
    public Group replace(Group empty, Turn<GroupAnswer, GroupFollowUp> turn) {
        empty.tombstones().forEach(turn::persist);
        ClassicGroup group = new ClassicGroup(empty.groupId(), this, groups.journal());
        group.enter(ClassicState.EMPTY, turn.nowMs());
        groups.put(group);
        turn.persist(ClassicSnapshot.record(group, turn.nowMs()));
        return group;
    }

    /** Returns a classic group without members, not in the table yet. */
    public Group newGroup(String groupId) {
        return new ClassicGroup(groupId, this, groups.journal());
    }

    /** Returns the estimated heap of all members. */
    public long softBytes() {
        return memory.totalBytes();
    }

    private void weigh(String groupId) {
        memory.update(groupId, find(groupId).orElse(null));
    }

    Rebalances rebalances() {
        return rebalances;
    }

    @Override
    public boolean serves(GroupRequest request) {
        return switch (request) {
            case KafkaRequest it -> it.isClassic();
            case AdminRequest.Describe it -> it.type() == GroupType.CLASSIC;
            default -> request instanceof MemberDisconnected || request instanceof AdminRequest.TakeOver;
        };
    }

    @Override
    public void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        switch (request) {
            case KafkaRequest it -> decide(it, ticket, turn);
            case AdminRequest.Describe it -> turn.reply(ticket, new KafkaResponse(describe(it.groupId())));
            case AdminRequest.TakeOver it ->
                turn.reply(ticket, new AdminRequest.Done(handover.takeOver(it, turn), null));
            case MemberDisconnected it -> {
                disconnected(it, turn);
                turn.replyNow(ticket, new AdminRequest.Done(Errors.NONE, null));
            }
            default -> throw new IllegalArgumentException("unexpected request: " + request.getClass());
        }
        if (request instanceof KafkaRequest it
                ? it.message() instanceof JoinGroupRequestData || it.message() instanceof LeaveGroupRequestData
                : request.joins()) {
            weigh(request.groupId());
        }
    }

    private void decide(KafkaRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        switch (request.message()) {
            case JoinGroupRequestData join -> join(join, request.client(), ticket, turn);
            case SyncGroupRequestData sync -> sync(sync, ticket, turn);
            case HeartbeatRequestData heartbeat ->
                turn.replyNow(
                        ticket,
                        new KafkaResponse(new HeartbeatResponseData()
                                .setErrorCode(heartbeat(heartbeat, turn).code())));
            case LeaveGroupRequestData leave -> turn.replyNow(ticket, new KafkaResponse(leave(leave, turn)));
            default -> throw new IllegalArgumentException("unexpected request: " + request.message());
        }
    }

    private Optional<ClassicGroup> find(String groupId) {
        return groups.find(groupId, ClassicGroup.class);
    }

    private void join(JoinGroupRequestData join, Client client, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        Errors refusal = joins.refusal(join);
        Group existing = groups.get(join.groupId());
        if (refusal == Errors.NONE && existing == null && !join.memberId().isEmpty()) {
            refusal = Errors.UNKNOWN_MEMBER_ID;
        }
        if (refusal == Errors.NONE && existing != null && !(existing instanceof ClassicGroup)) {
            refusal = Errors.INCONSISTENT_GROUP_PROTOCOL;
        }
        if (refusal != Errors.NONE) {
            Joins.refuse(refusal, join.memberId(), ticket, turn);
            return;
        }
        if (existing instanceof ClassicGroup group) {
            if (join.memberId().isEmpty()) {
                handover.dropImportedMembers(group, turn);
            }
            joins.join(group, join, client, ticket, turn);
            return;
        }
        ClassicGroup group = new ClassicGroup(join.groupId(), this, groups.journal());
        if (group.admits(join)) {
            groups.put(group);
        }
        joins.join(group, join, client, ticket, turn);
    }

    private void sync(SyncGroupRequestData sync, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicGroup group = find(sync.groupId()).orElse(null);
        ClassicMember member = group == null ? null : group.member(sync.memberId());
        Errors refusal = group == null ? Errors.UNKNOWN_MEMBER_ID : syncRefusal(group, sync);
        if (group == null || member == null || refusal != Errors.NONE) {
            turn.replyNow(ticket, Rebalances.syncRefused(refusal));
            return;
        }
        group.unsynced().remove(sync.memberId());
        if (group.state() == ClassicState.STABLE) {
            rebalances.keepAlive(group, sync.memberId(), turn);
            // In state Stable the assignment is already durable.
            turn.replyNow(ticket, synced(group, member));
            return;
        }
        long earlier = member.takeSync();
        if (earlier >= 0) {
            turn.replyNow(earlier, Rebalances.syncRefused(Errors.UNKNOWN_MEMBER_ID));
        }
        member.parkSync(ticket);
        if (group.isLeader(sync.memberId()) && !group.storingAssignment()) {
            store(group, sync, turn);
        }
    }

    private static Errors syncRefusal(ClassicGroup group, SyncGroupRequestData sync) {
        Errors identity = group.identify(sync.memberId(), sync.groupInstanceId());
        if (identity != Errors.NONE) {
            return identity;
        }
        if (!group.acceptsGeneration(sync.generationId())) {
            return Errors.ILLEGAL_GENERATION;
        }
        boolean consistent = (sync.protocolType() == null || sync.protocolType().equals(group.protocolType()))
                && (sync.protocolName() == null || sync.protocolName().equals(group.protocolName()));
        if (!consistent) {
            return Errors.INCONSISTENT_GROUP_PROTOCOL;
        }
        return switch (group.state()) {
            case EMPTY -> Errors.UNKNOWN_MEMBER_ID;
            case PREPARING_REBALANCE -> Errors.REBALANCE_IN_PROGRESS;
            case COMPLETING_REBALANCE, STABLE -> Errors.NONE;
        };
    }

    /** Writes the leader's assignment. A member that the leader omitted gets an empty one. */
    private void store(ClassicGroup group, SyncGroupRequestData sync, Turn<GroupAnswer, GroupFollowUp> turn) {
        Map<String, byte[]> assignments = new HashMap<>();
        sync.assignments().forEach(each -> assignments.put(each.memberId(), each.assignment()));
        for (ClassicMember member : group.members()) {
            member.assign(assignments.getOrDefault(member.memberId(), ClassicMember.NOTHING));
        }
        group.setStoringAssignment(true);
        turn.persist(ClassicSnapshot.record(group, turn.nowMs()));
        turn.followUp(new AssignmentStored(group.groupId(), group.generation()));
    }

    private static KafkaResponse synced(ClassicGroup group, ClassicMember member) {
        return new KafkaResponse(new SyncGroupResponseData()
                .setProtocolType(group.protocolType())
                .setProtocolName(group.protocolName())
                .setAssignment(member.assignment()));
    }

    private Errors heartbeat(HeartbeatRequestData request, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicGroup group = find(request.groupId()).orElse(null);
        if (group == null) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
        Errors identity = group.identify(request.memberId(), request.groupInstanceId());
        if (identity != Errors.NONE) {
            return identity;
        }
        if (!group.acceptsGeneration(request.generationId())) {
            return Errors.ILLEGAL_GENERATION;
        }
        return switch (group.state()) {
            case EMPTY -> Errors.UNKNOWN_MEMBER_ID;
            case PREPARING_REBALANCE -> {
                rebalances.keepAlive(group, request.memberId(), turn);
                yield Errors.REBALANCE_IN_PROGRESS;
            }
            case COMPLETING_REBALANCE, STABLE -> {
                rebalances.keepAlive(group, request.memberId(), turn);
                yield Errors.NONE;
            }
        };
    }

    private LeaveGroupResponseData leave(LeaveGroupRequestData leave, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicGroup group = find(leave.groupId()).orElse(null);
        LeaveGroupResponseData response = new LeaveGroupResponseData();
        boolean hasChanged = false;
        for (MemberIdentity member : leave.members()) {
            Errors error = group == null ? Errors.UNKNOWN_MEMBER_ID : leave(group, member, turn);
            hasChanged |= error == Errors.NONE;
            response.members().add(left(member, error));
        }
        if (group != null && hasChanged) {
            if (group.state() == ClassicState.PREPARING_REBALANCE) {
                rebalances.completeIfAllJoined(group, turn);
            } else if (group.state() != ClassicState.EMPTY) {
                rebalances.rebalance(group, turn);
            }
        }
        return response;
    }

    /** Returns true if a new member must join a second time, with the id from its first response. */
    public static boolean needsKnownId(Client client) {
        return client.apiVersion() >= Joins.FIRST_WITH_KNOWN_IDS;
    }

    /** Returns the part of the response to LeaveGroup that is about one member. */
    public static MemberResponse left(MemberIdentity member, Errors error) {
        return new MemberResponse()
                .setMemberId(member.memberId())
                .setGroupInstanceId(member.groupInstanceId())
                .setErrorCode(error.code());
    }

    private Errors leave(ClassicGroup group, MemberIdentity leaver, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (leaver.groupInstanceId() == null && group.pendingMemberIds().remove(leaver.memberId())) {
            turn.cancelTimer(new ClassicTimer.PendingMember(group.groupId(), leaver.memberId()));
            return Errors.NONE;
        }
        String memberId = leaver.memberId().isEmpty()
                ? group.memberOfInstance(leaver.groupInstanceId()).orElse("")
                : leaver.memberId();
        Errors identity = group.identify(memberId, leaver.groupInstanceId());
        ClassicMember member = group.member(memberId);
        if (identity == Errors.NONE && member != null) {
            rebalances.forget(group, member, turn);
        }
        return identity;
    }

    private void disconnected(MemberDisconnected gone, Turn<GroupAnswer, GroupFollowUp> turn) {
        find(gone.groupId()).ifPresent(group -> {
            ClassicMember member = group.member(gone.memberId());
            if (member != null && !member.isStatic()) {
                member.setDisconnected(true);
                long graceMs = Math.min(gone.graceMs(), member.sessionTimeoutMs());
                turn.setTimer(new ClassicTimer.Session(group.groupId(), gone.memberId()), graceMs);
            }
        });
    }

    /** Returns the protocol and the members' metadata only if the group is stable. */
    private DescribedGroup describe(String groupId) {
        ClassicGroup group = find(groupId).orElse(null);
        DescribedGroup described = new DescribedGroup().setGroupId(groupId);
        if (group == null) {
            return described
                    .setGroupState("Dead")
                    .setErrorCode(Errors.GROUP_ID_NOT_FOUND.code())
                    .setErrorMessage("Group " + groupId + " not found.");
        }
        boolean stable = group.state() == ClassicState.STABLE;
        String protocol = stable && group.protocolName() != null ? group.protocolName() : "";
        return described
                .setGroupState(group.stateName())
                .setProtocolType(group.protocolType())
                .setProtocolData(protocol)
                .setMembers(group.members().stream()
                        .map(member -> new DescribedGroupMember()
                                .setMemberId(member.memberId())
                                .setGroupInstanceId(member.instanceId())
                                .setClientId(member.clientId())
                                .setClientHost(member.clientHost())
                                .setMemberMetadata(stable ? member.metadata(protocol) : ClassicMember.NOTHING)
                                .setMemberAssignment(member.assignment()))
                        .toList());
    }

    @Override
    public boolean owns(ApiMessage recordKey) {
        return recordKey instanceof GroupMetadataKey;
    }

    @Override
    public void apply(CoordinatorRecord record) {
        String groupId = ((GroupMetadataKey) record.key()).group();
        if (!(record.value() instanceof GroupMetadataValue value)) {
            if (groups.get(groupId) instanceof ClassicGroup) {
                groups.remove(groupId);
            }
            weigh(groupId);
            return;
        }
        groups.findOrCreate(groupId, ClassicGroup.class, id -> new ClassicGroup(id, this, groups.journal()))
                .setSnapshot(new ClassicSnapshot(value));
    }

    @Override
    public boolean owns(TimerKey timer) {
        return timer instanceof ClassicTimer;
    }

    @Override
    public void onTimer(TimerKey timer, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicTimer fired = (ClassicTimer) timer;
        ClassicGroup group = find(fired.groupId()).orElse(null);
        if (group == null) {
            weigh(fired.groupId());
            return;
        }
        switch (fired) {
            case ClassicTimer.Session session -> rebalances.onSessionTimer(group, session.memberId(), turn);
            case ClassicTimer.Rebalance round -> rebalances.onRebalanceTimer(group, turn);
            case ClassicTimer.SyncPhase sync -> rebalances.onSyncTimer(group, turn);
            case ClassicTimer.PendingMember promise -> {
                group.pendingMemberIds().remove(promise.memberId());
                rebalances.completeIfAllJoined(group, turn);
            }
        }
        weigh(fired.groupId());
    }

    @Override
    public boolean owns(GroupFollowUp followUp) {
        return followUp instanceof AssignmentStored || followUp instanceof Released;
    }

    @Override
    public void onDurable(GroupFollowUp followUp, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (!(followUp instanceof AssignmentStored stored)) {
            return;
        }
        waiting(stored).ifPresent(group -> {
            group.enter(ClassicState.STABLE, turn.nowMs());
            for (ClassicMember member : group.members()) {
                long ticket = member.takeSync();
                if (ticket >= 0) {
                    rebalances.keepAlive(group, member.memberId(), turn);
                    turn.replyNow(ticket, synced(group, member));
                }
            }
        });
    }

    @Override
    public void onRefused(GroupFollowUp followUp, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (followUp instanceof Released released) {
            handover.takeBack(released.groupId(), turn);
            return;
        }
        AssignmentStored refused = (AssignmentStored) followUp;
        waiting(refused).ifPresent(group -> {
            rebalances.refuseSyncs(group, error, turn);
            rebalances.rebalance(group, turn);
        });
    }

    /**
     * Returns the group if it is still waiting for the write of this generation's assignment, and empty if it has moved
     * on.
     */
    private Optional<ClassicGroup> waiting(AssignmentStored about) {
        return find(about.groupId())
                .filter(group -> group.storingAssignment()
                        && group.state() == ClassicState.COMPLETING_REBALANCE
                        && group.generation() == about.generation());
    }

    @Override
    public void onLoaded(Turn<GroupAnswer, GroupFollowUp> turn) {
        for (Group each : groups.sorted()) {
            if (each instanceof ClassicGroup group) {
                group.restore();
                weigh(group.groupId());
                group.members().forEach(member -> rebalances.keepAlive(group, member.memberId(), turn));
                if (group.members().size() > rules.maxSize()) {
                    rebalances.rebalance(group, turn);
                }
            }
        }
    }
}
