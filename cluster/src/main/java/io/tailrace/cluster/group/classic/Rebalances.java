// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.KafkaResponse;
import java.util.List;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The rebalances of a classic group.
 *
 * <p>The first phase ends when every member has joined again, or after the longest rebalance timeout of the members.
 * Members that did not join are then removed, but not static ones, which have their session timeout. If no member has
 * joined, the phase starts again, so that a group of static members keeps them. The first rebalance of an empty group
 * waits for a fixed time, and longer if more members join, so that members that start together get one generation.
 */
record Rebalances(GroupSettings rules) {

    /**
     * How long a new member may wait in its first rebalance. It sends no heartbeats while its JoinGroup waits, so the
     * broker does not notice if it is gone. Kafka has the same time.
     */
    static final long FRESH_MEMBER_TIMEOUT_MS = 5 * 60 * 1000L;

    /** Begins a rebalance, or continues the one that runs. */
    void rebalance(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (group.state() == ClassicState.PREPARING_REBALANCE) {
            completeIfAllJoined(group, turn);
        } else {
            prepare(group, turn);
        }
    }

    /**
     * Resumes a classic group after the log has rejected its upgrade to the consumer protocol. If a rebalance was
     * running, it is restarted.
     */
    void resume(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        switch (group.state()) {
            case EMPTY, STABLE -> {}
            case PREPARING_REBALANCE ->
                turn.setTimer(new ClassicTimer.Rebalance(group.groupId()), group.rebalanceTimeoutMs());
            case COMPLETING_REBALANCE -> prepare(group, turn);
        }
    }

    private void prepare(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (group.state() == ClassicState.COMPLETING_REBALANCE) {
            refuseSyncs(group, Errors.REBALANCE_IN_PROGRESS, turn);
        }
        turn.cancelTimer(new ClassicTimer.SyncPhase(group.groupId()));
        boolean first = group.state() == ClassicState.EMPTY;
        group.enter(ClassicState.PREPARING_REBALANCE, turn.nowMs());
        if (first) {
            long delayMs = rules.initialRebalanceDelayMs();
            delayFirst(group, delayMs, Math.max(group.rebalanceTimeoutMs() - delayMs, 0), turn);
        } else if (group.everyoneJoined()) {
            complete(group, turn);
        } else {
            turn.setTimer(new ClassicTimer.Rebalance(group.groupId()), group.rebalanceTimeoutMs());
        }
    }

    private void delayFirst(ClassicGroup group, long delayMs, long remainingMs, Turn<GroupAnswer, GroupFollowUp> turn) {
        group.takeMemberAdded();
        group.setInitialDelay(new ClassicGroup.InitialDelay(delayMs, remainingMs));
        turn.setTimer(new ClassicTimer.Rebalance(group.groupId()), delayMs);
    }

    /** Ends the join phase of the rebalance if all members have sent JoinGroup. */
    void completeIfAllJoined(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        boolean waitsForMore = group.initialDelay() != null && !group.members().isEmpty();
        if (group.state() == ClassicState.PREPARING_REBALANCE && group.everyoneJoined() && !waitsForMore) {
            complete(group, turn);
        }
    }

    void onRebalanceTimer(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (group.state() != ClassicState.PREPARING_REBALANCE) {
            return;
        }
        ClassicGroup.InitialDelay delay = group.initialDelay();
        if (delay != null && group.takeMemberAdded() && delay.remainingMs() > 0) {
            delayFirst(
                    group,
                    Math.min(rules.initialRebalanceDelayMs(), delay.remainingMs()),
                    Math.max(delay.remainingMs() - delay.delayMs(), 0),
                    turn);
        } else {
            complete(group, turn);
        }
    }

    private void complete(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.cancelTimer(new ClassicTimer.Rebalance(group.groupId()));
        for (ClassicMember member : List.copyOf(group.members())) {
            if (!member.awaitsJoin() && !member.isStatic()) {
                forget(group, member, turn);
            }
        }
        if (!group.members().isEmpty() && !group.electLeader()) {
            turn.setTimer(new ClassicTimer.Rebalance(group.groupId()), group.rebalanceTimeoutMs());
            return;
        }
        group.setInitialDelay(null);
        group.beginGeneration(turn.nowMs());
        if (group.members().isEmpty()) {
            turn.persist(ClassicSnapshot.record(group, turn.nowMs()));
            return;
        }
        for (ClassicMember member : group.members()) {
            member.setFresh(false);
            keepAlive(group, member.memberId(), turn);
            long ticket = member.takeJoin();
            if (ticket >= 0) {
                turn.replyNow(
                        ticket, new KafkaResponse(joined(group, member.memberId(), group.isLeader(member.memberId()))));
            }
        }
        turn.setTimer(new ClassicTimer.SyncPhase(group.groupId()), group.rebalanceTimeoutMs());
    }

    /** Returns the response to a JoinGroup that begins the current generation. */
    static JoinGroupResponseData joined(ClassicGroup group, String memberId, boolean withMembers) {
        String leader = group.leader();
        String protocol = group.protocolName();
        JoinGroupResponseData response = new JoinGroupResponseData()
                .setGenerationId(group.generation())
                .setProtocolType(group.protocolType())
                .setProtocolName(protocol)
                .setLeader(leader == null ? "" : leader)
                .setMemberId(memberId);
        return !withMembers || protocol == null
                ? response
                : response.setMembers(group.members().stream()
                        .map(member -> new JoinGroupResponseMember()
                                .setMemberId(member.memberId())
                                .setGroupInstanceId(member.instanceId())
                                .setMetadata(member.metadata(protocol)))
                        .toList());
    }

    static KafkaResponse joinRefused(Errors error, String memberId) {
        return new KafkaResponse(new JoinGroupResponseData()
                .setErrorCode(error.code())
                .setProtocolName(null)
                .setMemberId(memberId));
    }

    static KafkaResponse syncRefused(Errors error) {
        return new KafkaResponse(new SyncGroupResponseData().setErrorCode(error.code()));
    }

    /** Removes members that have not sent SyncGroup in time. */
    void onSyncTimer(ClassicGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        boolean running = group.state() == ClassicState.COMPLETING_REBALANCE || group.state() == ClassicState.STABLE;
        if (!running || group.unsynced().isEmpty()) {
            return;
        }
        for (String memberId : List.copyOf(group.unsynced())) {
            ClassicMember member = group.member(memberId);
            if (member != null) {
                forget(group, member, turn);
            }
        }
        rebalance(group, turn);
    }

    /** Removes a member, and begins or continues a rebalance. */
    void remove(ClassicGroup group, ClassicMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        forget(group, member, turn);
        rebalance(group, turn);
    }

    /** Removes a member. Its waiting requests get UNKNOWN_MEMBER_ID. */
    void forget(ClassicGroup group, ClassicMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        refuseParked(member, Errors.UNKNOWN_MEMBER_ID, turn);
        turn.cancelTimer(new ClassicTimer.Session(group.groupId(), member.memberId()));
        group.remove(member);
    }

    void refuseParked(ClassicMember member, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        long join = member.takeJoin();
        if (join >= 0) {
            turn.replyNow(join, joinRefused(error, ""));
        }
        long sync = member.takeSync();
        if (sync >= 0) {
            turn.replyNow(sync, syncRefused(error));
        }
    }

    /** Discards the assignments of this generation, and rejects the SyncGroup requests that wait for them. */
    void refuseSyncs(ClassicGroup group, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        for (ClassicMember member : group.members()) {
            member.assign(ClassicMember.NOTHING);
            long sync = member.takeSync();
            if (sync >= 0) {
                keepAlive(group, member.memberId(), turn);
                turn.replyNow(sync, syncRefused(error));
            }
        }
    }

    void onSessionTimer(ClassicGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicMember member = group.member(memberId);
        if (member == null) {
            return;
        }
        // A member cannot send heartbeats while its JoinGroup or SyncGroup is waiting, so it is not removed then. Its
        // session timer restarts with the response.
        boolean waits = member.awaitsJoin() || member.awaitsSync();
        if (!waits || member.isFresh() || member.isDisconnected()) {
            remove(group, member, turn);
        }
    }

    /** Restarts the member's session timeout. */
    void keepAlive(ClassicGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        ClassicMember member = group.member(memberId);
        if (member != null) {
            member.setDisconnected(false);
            long timeoutMs = member.isFresh() ? FRESH_MEMBER_TIMEOUT_MS : member.sessionTimeoutMs();
            turn.setTimer(new ClassicTimer.Session(group.groupId(), memberId), timeoutMs);
        }
    }
}
