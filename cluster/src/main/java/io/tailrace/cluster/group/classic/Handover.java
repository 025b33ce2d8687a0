// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.GroupTable;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The classic protocol's side of an online migration between group protocols (KIP-848). For an upgrade, it removes a
 * classic group and hands over its members. For a downgrade, it creates a classic group from the members of a consumer
 * group. The consumer protocol's side decides which groups may migrate.
 */
public final class Handover {

    private static final String CONSUMER = "consumer";

    /**
     * The default timeouts of Kafka's clients. They are assumed for members that are imported from another cluster,
     * because no Kafka response reveals their actual values.
     */
    private static final int SESSION_TIMEOUT_MS = 45_000;

    private static final int REBALANCE_TIMEOUT_MS = 300_000;

    private final GroupSettings rules;
    private final GroupTable groups;
    private final ClassicKind kind;
    private final Rebalances rebalances;
    private final Joins joins;

    Handover(GroupSettings rules, GroupTable groups, ClassicKind kind, Rebalances rebalances, Joins joins) {
        this.rules = rules;
        this.groups = groups;
        this.kind = kind;
        this.rebalances = rebalances;
        this.joins = joins;
    }

    /** Validates the fields of a JoinGroup request, without looking at the group. Returns NONE if they are valid. */
    public Errors refusal(JoinGroupRequestData join) {
        return joins.refusal(join);
    }

    /** Returns true if a classic group may have this many members. */
    public boolean hasRoomFor(int members) {
        return members <= rules.maxSize();
    }

    /**
     * Returns the members of a classic group, for its upgrade to the consumer protocol. Returns empty if the group is
     * not classic, or if its members have a protocol type other than {@code consumer}.
     */
    public Optional<Roster> roster(Group group) {
        if (!(group instanceof ClassicGroup classic)) {
            return Optional.empty();
        }
        boolean readable = classic.members().isEmpty() || classic.protocolType().equals(CONSUMER);
        return readable ? Optional.of(classic.roster()) : Optional.empty();
    }

    /**
     * Returns true if the classic group's assignment is being written to the log. An upgrade to the consumer protocol
     * must wait for the result, because it determines which partitions the members own.
     */
    public boolean isStoring(Group group) {
        return group instanceof ClassicGroup classic && classic.storingAssignment();
    }

    /**
     * Removes a classic group from the log, for its migration to another group protocol. Members whose requests are
     * waiting must join again.
     */
    public void release(String groupId, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicGroup group = groups.find(groupId, ClassicGroup.class).orElseThrow();
        turn.cancelTimer(new ClassicTimer.Rebalance(groupId));
        turn.cancelTimer(new ClassicTimer.SyncPhase(groupId));
        group.pendingMemberIds()
                .forEach(memberId -> turn.cancelTimer(new ClassicTimer.PendingMember(groupId, memberId)));
        group.pendingMemberIds().clear();
        for (ClassicMember member : group.members()) {
            rebalances.refuseParked(member, Errors.REBALANCE_IN_PROGRESS, turn);
            turn.cancelTimer(new ClassicTimer.Session(groupId, member.memberId()));
        }
        group.tombstones().forEach(turn::persist);
        turn.followUp(new ClassicKind.Released(groupId));
    }

    /**
     * Creates a stable classic group from the members of a consumer group that is being downgraded, and whose records
     * have just been deleted. The members keep their generation and assignments.
     *
     * @param rebalance true to start a rebalance at once, because members have left or had not reached their target
     *     assignment
     */
    public void adopt(String groupId, Roster roster, boolean rebalance, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicGroup group = new ClassicGroup(groupId, kind, groups.journal());
        group.become(roster, CONSUMER, turn.nowMs());
        groups.put(group);
        turn.persist(ClassicSnapshot.record(group, turn.nowMs()));
        for (ClassicMember member : List.copyOf(group.members())) {
            rebalances.keepAlive(group, member.memberId(), turn);
        }
        if (rebalance) {
            rebalances.rebalance(group, turn);
        }
    }

    /**
     * Imports the members of a group from another cluster, when its clients are switched over to this one. They keep
     * their member ids and partitions, so their commits are accepted and they read nothing twice.
     */
    Errors takeOver(AdminRequest.TakeOver request, Turn<GroupAnswer, GroupFollowUp> turn) {
        DescribedGroup original = request.original();
        ClassicGroup group = groups.find(request.groupId(), ClassicGroup.class)
                .orElseGet(() -> new ClassicGroup(request.groupId(), kind, groups.journal()));
        Group existing = groups.get(request.groupId());
        if (original.members().isEmpty() || (existing != null && existing.type() != GroupType.CLASSIC)) {
            return Errors.INCONSISTENT_GROUP_PROTOCOL;
        }
        if (group.state() != ClassicState.EMPTY) {
            return Errors.NON_EMPTY_GROUP;
        }
        if (!hasRoomFor(original.members().size())) {
            return Errors.GROUP_MAX_SIZE_REACHED;
        }
        List<Roster.Member> members = original.members().stream()
                .map(it -> new Roster.Member(
                        it.memberId(),
                        it.groupInstanceId(),
                        it.clientId(),
                        it.clientHost(),
                        List.of(new ClassicProtocol(original.protocolData(), it.memberMetadata())),
                        SESSION_TIMEOUT_MS,
                        REBALANCE_TIMEOUT_MS,
                        it.memberAssignment()))
                .toList();
        group.takeOver(members, original.protocolType(), turn.nowMs());
        groups.put(group);
        turn.persist(ClassicSnapshot.record(group, turn.nowMs()));
        members.forEach(member -> rebalances.keepAlive(group, member.memberId(), turn));
        return Errors.NONE;
    }

    /**
     * Removes the members that were imported from another cluster, if a new member joins before any of them has sent a
     * request. The clients were evidently restarted, and should not have to wait until the old sessions expire.
     */
    void dropImportedMembers(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (group.lacksGeneration() && group.state() == ClassicState.STABLE) {
            List.copyOf(group.members()).forEach(member -> rebalances.forget(group, member, turn));
            rebalances.rebalance(group, turn);
        }
    }

    /**
     * Undoes a migration to another group protocol, after the log has rejected the records of {@link #release}. The
     * classic group continues, with a rebalance.
     */
    void takeBack(String groupId, Turn<GroupAnswer, GroupFollowUp> turn) {
        groups.find(groupId, ClassicGroup.class).ifPresent(group -> {
            group.members().forEach(member -> rebalances.keepAlive(group, member.memberId(), turn));
            rebalances.resume(group, turn);
        });
    }
}
