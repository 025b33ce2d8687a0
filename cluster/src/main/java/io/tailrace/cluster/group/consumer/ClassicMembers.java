// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.MemberDisconnected;
import io.tailrace.cluster.group.classic.ClassicKind;
import io.tailrace.cluster.group.classic.ClassicProtocol;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles requests of the classic protocol in a consumer group, while its members change from one protocol to the other.
 *
 * <pre>
 *   JoinGroup   a heartbeat with all fields; returns at once, with the member's epoch as generation and no leader
 *   SyncGroup   returns the member's partitions
 *   Heartbeat   returns REBALANCE_IN_PROGRESS if the member has to join again
 *   LeaveGroup  removes members of either protocol
 * </pre>
 *
 * <p>Members do not wait for each other: each one joins again until it has its target assignment. A member is removed
 * if it does not join within its rebalance timeout, or does not send SyncGroup after it joined.
 */
record ClassicMembers(
        ConsumerGroupSettings rules,
        GroupTable groups,
        TopicCounts topics,
        ConsumerRebalance rebalance,
        Migration migration) {

    private static final String PROTOCOL_TYPE = "consumer";

    static boolean serves(GroupRequest request) {
        return request instanceof MemberDisconnected || request instanceof KafkaRequest it && it.isClassic();
    }

    GroupAnswer decide(GroupRequest request, Turn<GroupAnswer, GroupFollowUp> turn) {
        ConsumerGroup group =
                groups.find(request.groupId(), ConsumerGroup.class).orElseThrow();
        return switch (request) {
            case MemberDisconnected it -> disconnected(group, it, turn);
            case KafkaRequest it -> new KafkaResponse(decide(group, it.message(), it.client(), turn));
            default -> throw new IllegalArgumentException("unexpected request: " + request);
        };
    }

    private ApiMessage decide(
            ConsumerGroup group, ApiMessage request, Client client, Turn<GroupAnswer, GroupFollowUp> turn) {
        return switch (request) {
            case JoinGroupRequestData join -> join(group, join, client, turn);
            case SyncGroupRequestData sync -> sync(group, sync, turn);
            case HeartbeatRequestData heartbeat ->
                new HeartbeatResponseData()
                        .setErrorCode(heartbeat(group, heartbeat, turn).code());
            case LeaveGroupRequestData leave -> leave(group, leave, turn);
            default -> throw new IllegalArgumentException("unexpected request: " + request);
        };
    }

    private JoinGroupResponseData join(
            ConsumerGroup group, JoinGroupRequestData join, Client client, Turn<GroupAnswer, GroupFollowUp> turn) {
        String memberId = join.memberId().isEmpty() ? client.newMemberId(join.groupInstanceId()) : join.memberId();
        EmbeddedProtocol.Subscribed subscribed = subscription(join).orElse(null);
        Errors refusal = joinRefusal(group, join, memberId);
        if (refusal != Errors.NONE || subscribed == null) {
            return refused(refusal == Errors.NONE ? Errors.INCONSISTENT_GROUP_PROTOCOL : refusal, join.memberId());
        }
        if (join.memberId().isEmpty() && join.groupInstanceId() == null && ClassicKind.needsKnownId(client)) {
            // The new member id need not be stored, because a consumer group treats a JoinGroup with any unknown id as
            // a new member.
            return refused(Errors.MEMBER_ID_REQUIRED, memberId);
        }
        ConsumerMember owner = join.groupInstanceId() == null ? null : group.staticMember(join.groupInstanceId());
        ConsumerMember before = owner == null || owner.memberId().equals(memberId)
                ? group.member(memberId)
                : rebalance.replace(group, owner, memberId, turn);
        Subscription former = before == null ? Subscription.NONE : before.subscription();
        Subscription next = former.joined(join, client, subscribed);
        boolean changed = rebalance.refresh(group.groupId(), memberId, before, next, null, turn);
        rebalance.retarget(group, turn);
        // The reported partitions can be trusted, because a classic member applies its last assignment before it
        // rejoins.
        MemberAssignment holds =
                rebalance.reconcile(group, memberId, new Reconciler.Report(subscribed.owned(), true), changed, turn);
        expectSync(group, memberId, turn);
        if (migration.downgrades(group, Set.of()) && !former.usesClassic() && before != null) {
            // The last member that used the consumer protocol has now rejoined with the classic one, so the group can
            // be downgraded.
            migration.downgrade(group, Set.of(), turn);
        }
        return new JoinGroupResponseData()
                .setGenerationId(holds.memberEpoch())
                .setProtocolType(PROTOCOL_TYPE)
                .setProtocolName(join.protocols().iterator().next().name())
                .setMemberId(memberId);
    }

    private static JoinGroupResponseData refused(Errors error, String memberId) {
        return new JoinGroupResponseData()
                .setErrorCode(error.code())
                .setProtocolName(null)
                .setMemberId(memberId);
    }

    /**
     * Parses the subscription of the first protocol in a JoinGroup request; the other protocols have the same topics.
     * Returns empty if it is malformed.
     */
    private Optional<EmbeddedProtocol.Subscribed> subscription(JoinGroupRequestData join) {
        return join.protocols().isEmpty()
                ? Optional.empty()
                : EmbeddedProtocol.subscription(
                        join.protocols().iterator().next().metadata(), topics);
    }

    private Errors joinRefusal(ConsumerGroup group, JoinGroupRequestData join, String memberId) {
        Errors malformed = migration.classic().refusal(join);
        if (malformed != Errors.NONE) {
            return malformed;
        }
        if (group.size() >= rules.maxSize() && group.member(memberId) == null) {
            return Errors.GROUP_MAX_SIZE_REACHED;
        }
        List<String> names =
                join.protocols().stream().map(JoinGroupRequestProtocol::name).toList();
        if (!join.protocolType().equals(PROTOCOL_TYPE) || !group.sharesProtocol(names)) {
            return Errors.INCONSISTENT_GROUP_PROTOCOL;
        }
        return join.groupInstanceId() == null || join.memberId().isEmpty()
                ? Errors.NONE
                : identify(group, join.memberId(), join.groupInstanceId()).error();
    }

    private void expectSync(ConsumerGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        ConsumerMember member = Objects.requireNonNull(group.member(memberId));
        group.forgetJoinDeadline(memberId);
        turn.cancelTimer(new ConsumerTimer.Join(group.groupId(), memberId));
        rebalance.keepAlive(group, member, turn);
        turn.setTimer(new ConsumerTimer.Sync(group.groupId(), memberId), ConsumerRebalance.rebalanceTimeoutMs(member));
    }

    /** The member that a request is from, or an error. */
    private record Sender(Errors error, @Nullable ConsumerMember member) {}

    private static Sender identify(ConsumerGroup group, String memberId, @Nullable String instanceId) {
        ConsumerMember member = instanceId == null ? group.member(memberId) : group.staticMember(instanceId);
        if (member == null) {
            return new Sender(Errors.UNKNOWN_MEMBER_ID, null);
        }
        return member.memberId().equals(memberId)
                ? new Sender(Errors.NONE, member)
                : new Sender(Errors.FENCED_INSTANCE_ID, null);
    }

    /** Returns the member if it uses the classic protocol and the request has its current generation. */
    private static Sender identify(ConsumerGroup group, String memberId, @Nullable String instanceId, int generation) {
        Sender sender = identify(group, memberId, instanceId);
        ConsumerMember member = sender.member();
        if (member == null) {
            return sender;
        }
        if (!member.subscription().usesClassic()) {
            return new Sender(Errors.UNKNOWN_MEMBER_ID, null);
        }
        return generation == member.assignment().memberEpoch() ? sender : new Sender(Errors.ILLEGAL_GENERATION, null);
    }

    private SyncGroupResponseData sync(
            ConsumerGroup group, SyncGroupRequestData sync, Turn<GroupAnswer, GroupFollowUp> turn) {
        Sender sender = identify(group, sync.memberId(), sync.groupInstanceId(), sync.generationId());
        ConsumerMember member = sender.member();
        if (member == null) {
            return new SyncGroupResponseData().setErrorCode(sender.error().code());
        }
        ClassicProtocol protocol = Objects.requireNonNull(member.subscription().classic())
                .protocols()
                .get(0);
        boolean consistent = (sync.protocolType() == null || sync.protocolType().equals(PROTOCOL_TYPE))
                && (sync.protocolName() == null || sync.protocolName().equals(protocol.name()));
        if (!consistent) {
            return new SyncGroupResponseData().setErrorCode(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
        }
        // An outdated member is normally told to rejoin. The exception is a member that must revoke partitions: it
        // needs this assignment to learn which partitions it keeps.
        if (isBehind(group, member, turn.nowMs()) && member.assignment().state() != MemberState.UNREVOKED_PARTITIONS) {
            expectJoin(group, member, turn);
            return new SyncGroupResponseData().setErrorCode(Errors.REBALANCE_IN_PROGRESS.code());
        }
        turn.cancelTimer(new ConsumerTimer.Sync(group.groupId(), member.memberId()));
        rebalance.keepAlive(group, member, turn);
        return new SyncGroupResponseData()
                .setProtocolType(PROTOCOL_TYPE)
                .setProtocolName(protocol.name())
                .setAssignment(
                        EmbeddedProtocol.assignment(member.assignment().partitions(), protocol.metadata(), topics));
    }

    private Errors heartbeat(ConsumerGroup group, HeartbeatRequestData request, Turn<GroupAnswer, GroupFollowUp> turn) {
        Sender sender = identify(group, request.memberId(), request.groupInstanceId(), request.generationId());
        ConsumerMember member = sender.member();
        if (member == null) {
            return sender.error();
        }
        rebalance.noticeTopics(group, turn);
        rebalance.keepAlive(group, member, turn);
        boolean further =
                switch (member.assignment().state()) {
                    case UNREVOKED_PARTITIONS -> true;
                    case UNRELEASED_PARTITIONS ->
                        isBehind(group, member, turn.nowMs()) || !waitsForOthers(group, member);
                    case STABLE, UNKNOWN -> isBehind(group, member, turn.nowMs());
                };
        if (further) {
            expectJoin(group, member, turn);
        }
        return further ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE;
    }

    /**
     * Returns true if a classic member must rejoin, because the group has a newer target assignment than the member, or
     * is due to compute one.
     */
    private boolean isBehind(ConsumerGroup group, ConsumerMember member, long nowMs) {
        return rebalance.isTargetDue(group, nowMs) || member.assignment().memberEpoch() < group.targetEpoch();
    }

    private static boolean waitsForOthers(ConsumerGroup group, ConsumerMember member) {
        return group.target(member.memberId()).stream()
                .anyMatch(partition -> group.heldByOthers(partition, member.memberId()));
    }

    private static void expectJoin(ConsumerGroup group, ConsumerMember member, Turn<GroupAnswer, GroupFollowUp> turn) {
        long byMs =
                group.joinDeadlineMs(member.memberId(), turn.steadyMs() + ConsumerRebalance.rebalanceTimeoutMs(member));
        turn.setTimer(new ConsumerTimer.Join(group.groupId(), member.memberId()), byMs - turn.steadyMs());
    }

    /** Removes members of either protocol, because an administrator may remove any static member by its instance id. */
    private LeaveGroupResponseData leave(
            ConsumerGroup group, LeaveGroupRequestData leave, Turn<GroupAnswer, GroupFollowUp> turn) {
        LeaveGroupResponseData response = new LeaveGroupResponseData();
        Set<ConsumerMember> leaving = new LinkedHashSet<>();
        for (MemberIdentity leaver : leave.members()) {
            ConsumerMember named =
                    leaver.groupInstanceId() != null && leaver.memberId().isEmpty()
                            ? group.staticMember(leaver.groupInstanceId())
                            : null;
            Sender sender = named == null
                    ? identify(group, leaver.memberId(), leaver.groupInstanceId())
                    : new Sender(Errors.NONE, named);
            response.members().add(ClassicKind.left(leaver, sender.error()));
            if (sender.member() != null) {
                leaving.add(sender.member());
            }
        }
        rebalance.remove(group, leaving, turn);
        return response;
    }

    /**
     * Handles a closed connection: shortens the session timer of a dynamic classic member to the grace period. The
     * member's next heartbeat restores the full session timeout.
     */
    private AdminRequest.Done disconnected(
            ConsumerGroup group, MemberDisconnected gone, Turn<GroupAnswer, GroupFollowUp> turn) {
        ConsumerMember member = group.member(gone.memberId());
        if (member != null && !member.subscription().isStatic()) {
            long graceMs = Math.min(gone.graceMs(), rebalance.sessionTimeoutMs(group, member));
            turn.setTimer(new ConsumerTimer.Session(group.groupId(), member.memberId()), graceMs);
        }
        return new AdminRequest.Done(Errors.NONE, null);
    }
}
