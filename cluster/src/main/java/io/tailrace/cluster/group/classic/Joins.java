// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.KafkaResponse;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Handles JoinGroup: admits members, gives them ids, and starts a rebalance if one is needed. */
record Joins(GroupSettings rules, Rebalances rebalances) {

    /** From this version of JoinGroup on, a new member gets its id first and joins with it (KIP-394). */
    static final short FIRST_WITH_KNOWN_IDS = 4;

    /** From this version of JoinGroup on, a static leader that returns can keep the assignment (KIP-814). */
    private static final short FIRST_WITH_SKIPPED_ASSIGNMENT = 9;

    /** Validates the fields of a JoinGroup request, without looking at the group. Returns NONE if they are valid. */
    Errors refusal(JoinGroupRequestData join) {
        if (join.groupId().isEmpty()) {
            return Errors.INVALID_GROUP_ID;
        }
        boolean inBounds = join.sessionTimeoutMs() >= rules.minSessionTimeoutMs()
                && join.sessionTimeoutMs() <= rules.maxSessionTimeoutMs();
        return inBounds ? Errors.NONE : Errors.INVALID_SESSION_TIMEOUT;
    }

    void join(
            ClassicGroup group,
            JoinGroupRequestData join,
            Client client,
            long ticket,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        if (!hasRoom(group, join.memberId())) {
            ClassicMember member = group.member(join.memberId());
            if (member != null) {
                rebalances.forget(group, member, turn);
            }
            refuse(Errors.GROUP_MAX_SIZE_REACHED, "", ticket, turn);
        } else if (!group.admits(join)) {
            refuse(Errors.INCONSISTENT_GROUP_PROTOCOL, join.memberId(), ticket, turn);
        } else if (join.memberId().isEmpty()) {
            newcomer(group, join, client, ticket, turn);
        } else if (group.pendingMemberIds().contains(join.memberId())) {
            turn.cancelTimer(new ClassicTimer.PendingMember(group.groupId(), join.memberId()));
            admit(group, join, client, join.memberId(), ticket, turn);
        } else {
            again(group, join, ticket, turn);
        }
    }

    private boolean hasRoom(ClassicGroup group, String memberId) {
        return switch (group.state()) {
            case EMPTY -> true;
            case PREPARING_REBALANCE -> {
                ClassicMember member = group.member(memberId);
                yield member != null && member.awaitsJoin() || group.joinedCount() < rules.maxSize();
            }
            case COMPLETING_REBALANCE, STABLE ->
                group.hasMember(memberId) || group.members().size() < rules.maxSize();
        };
    }

    private void newcomer(
            ClassicGroup group,
            JoinGroupRequestData join,
            Client client,
            long ticket,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        String newId = client.newMemberId(join.groupInstanceId());
        Optional<String> sameInstance = group.memberOfInstance(join.groupInstanceId());
        if (sameInstance.isPresent()) {
            replaceStatic(group, join, client, sameInstance.get(), newId, ticket, turn);
        } else if (join.groupInstanceId() == null && ClassicKind.needsKnownId(client)) {
            group.pendingMemberIds().add(newId);
            turn.setTimer(new ClassicTimer.PendingMember(group.groupId(), newId), join.sessionTimeoutMs());
            refuse(Errors.MEMBER_ID_REQUIRED, newId, ticket, turn);
        } else {
            admit(group, join, client, newId, ticket, turn);
        }
    }

    private void admit(
            ClassicGroup group,
            JoinGroupRequestData join,
            Client client,
            String memberId,
            long ticket,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicMember member = new ClassicMember(
                memberId,
                join.groupInstanceId(),
                client.id(),
                client.host(),
                ClassicProtocol.of(join),
                join.sessionTimeoutMs(),
                join.rebalanceTimeoutMs());
        member.setFresh(true);
        member.parkJoin(ticket);
        group.add(member, join.protocolType());
        if (group.initialDelay() != null) {
            group.noteMemberAdded();
        }
        rebalances.keepAlive(group, memberId, turn);
        rebalances.rebalance(group, turn);
    }

    /** A member joins again: for the next generation, or because it missed the response. */
    private void again(
            ClassicGroup group, JoinGroupRequestData join, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        Errors identity = group.identify(join.memberId(), join.groupInstanceId());
        ClassicMember member = group.member(join.memberId());
        if (identity != Errors.NONE || member == null) {
            refuse(identity, join.memberId(), ticket, turn);
            return;
        }
        boolean leader = group.isLeader(join.memberId());
        boolean unchanged = member.matches(join);
        boolean answered =
                switch (group.state()) {
                    case COMPLETING_REBALANCE -> unchanged;
                    // A JoinGroup from the group leader always starts a rebalance, because the leader rejoins when it
                    // notices changes such as new partitions. In a group imported from another cluster the leader is
                    // unknown, so every member is treated like the leader.
                    case STABLE -> unchanged && !leader && group.leader() != null;
                    case EMPTY, PREPARING_REBALANCE -> false;
                };
        rebalances.keepAlive(group, join.memberId(), turn);
        if (answered) {
            boolean withMembers = leader && group.state() == ClassicState.COMPLETING_REBALANCE;
            turn.replyNow(ticket, new KafkaResponse(Rebalances.joined(group, join.memberId(), withMembers)));
            return;
        }
        park(member, join, ticket, turn);
        rebalances.rebalance(group, turn);
    }

    private void park(
            ClassicMember member, JoinGroupRequestData join, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        member.update(join);
        rebalances.refuseParked(member, Errors.UNKNOWN_MEMBER_ID, turn);
        member.parkJoin(ticket);
    }

    /**
     * A static member has restarted (KIP-345), and fences its previous incarnation. If the group is stable and its
     * protocol stays the same, there is no rebalance: the new member id takes over the assignment.
     */
    private void replaceStatic(
            ClassicGroup group,
            JoinGroupRequestData join,
            Client client,
            String oldId,
            String newId,
            long ticket,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicMember old = Objects.requireNonNull(group.member(oldId), "an instance names a member");
        String formerLeader = group.leader();
        rebalances.refuseParked(old, Errors.FENCED_INSTANCE_ID, turn);
        turn.cancelTimer(new ClassicTimer.Session(group.groupId(), oldId));
        ClassicMember member = group.rename(old, newId);
        member.update(join);
        rebalances.keepAlive(group, newId, turn);
        boolean unnoticed =
                group.state() == ClassicState.STABLE && group.electProtocol().equals(group.protocolName());
        if (!unnoticed) {
            // The group leader may already have received the old member id, and would assign partitions to it. So a new
            // rebalance is needed.
            member.parkJoin(ticket);
            rebalances.rebalance(group, turn);
            return;
        }
        turn.persist(ClassicSnapshot.record(group, turn.nowMs()));
        boolean maySkip = client.apiVersion() >= FIRST_WITH_SKIPPED_ASSIGNMENT;
        boolean skip = maySkip && group.isLeader(newId);
        JoinGroupResponseData response = Rebalances.joined(group, newId, skip).setSkipAssignment(skip);
        if (!maySkip && formerLeader != null) {
            // A client this old cannot be told to skip the assignment. If it were the leader it would compute one, so
            // the response names the previous leader id instead.
            response.setLeader(formerLeader);
        }
        turn.reply(ticket, new KafkaResponse(response));
    }

    static void refuse(Errors error, String memberId, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.replyNow(ticket, Rebalances.joinRefused(error, memberId));
    }
}
