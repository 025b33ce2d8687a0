// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.Refusal;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles ConsumerGroupHeartbeat: a member joins, stays alive, subscribes, acknowledges revoked partitions and leaves
 * with this one request.
 *
 * <p>A heartbeat takes the group through its {@link ConsumerRebalance}. The response has the member's assignment only
 * if that changed, or if the member sent all its fields. A heartbeat that changes nothing costs only a few comparisons.
 */
record ConsumerHeartbeats(GroupTable groups, ConsumerRebalance rebalance, Migration migration, MemberChecks members) {

    ConsumerGroupHeartbeatResponseData handle(
            ConsumerGroupHeartbeatRequestData request, Client client, Turn<GroupAnswer, GroupFollowUp> turn) {
        Refusal malformed = malformed(request);
        if (malformed != null) {
            return response(malformed);
        }
        return request.memberEpoch() < 0 ? leave(request, turn) : heartbeat(request, client, turn);
    }

    /** Validates the request's fields, without looking at the group. */
    private static @Nullable Refusal malformed(ConsumerGroupHeartbeatRequestData request) {
        Refusal malformed = MemberChecks.malformed(
                request.groupId(), request.memberId(), request.memberEpoch(), request.instanceId(), request.rackId());
        if (malformed != null) {
            return malformed;
        }
        if (joins(request)) {
            Refusal incomplete = incomplete(request);
            if (incomplete != null) {
                return incomplete;
            }
        }
        String assignor = request.serverAssignor();
        if (assignor != null && Assignors.find(assignor).isEmpty()) {
            return new Refusal(
                    Errors.UNSUPPORTED_ASSIGNOR,
                    "ServerAssignor " + assignor + " is not supported. Supported assignors: " + Assignors.names()
                            + ".");
        }
        return null;
    }

    private static @Nullable Refusal incomplete(ConsumerGroupHeartbeatRequestData join) {
        if (join.rebalanceTimeoutMs() == -1) {
            return MemberChecks.invalid("RebalanceTimeoutMs must be provided in first request.");
        }
        if (join.topicPartitions() == null || !join.topicPartitions().isEmpty()) {
            return MemberChecks.invalid("TopicPartitions must be empty when (re-)joining.");
        }
        if (join.subscribedTopicNames() == null && join.subscribedTopicRegex() == null) {
            return MemberChecks.invalid(
                    "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
        }
        return null;
    }

    /** Validates a heartbeat against the group. Not used for members that leave. */
    private @Nullable Refusal refusal(ConsumerGroupHeartbeatRequestData request, @Nullable Group existing) {
        if (!(existing instanceof ConsumerGroup group)) {
            Refusal elsewhere =
                    joins(request) ? creationRefusal(request, existing) : members.notFound(request.groupId(), existing);
            return elsewhere == null ? badRegex(request, null) : elsewhere;
        }
        if (group.size() >= members.maxSize() && group.member(request.memberId()) == null) {
            return members.full();
        }
        Refusal refusal = members.heartbeat(
                group, request.memberId(), request.memberEpoch(), request.instanceId(), owned(request));
        return refusal == null ? badRegex(request, group) : refusal;
    }

    private @Nullable Refusal creationRefusal(ConsumerGroupHeartbeatRequestData join, @Nullable Group existing) {
        return existing == null || MemberChecks.isReplaceable(existing)
                ? null
                : migration.upgradeRefusal(existing, join);
    }

    private static @Nullable Refusal badRegex(
            ConsumerGroupHeartbeatRequestData request, @Nullable ConsumerGroup group) {
        String regex = request.subscribedTopicRegex();
        if (regex == null
                || regex.isEmpty()
                || (group != null && group.regexes().containsKey(regex))) {
            return null;
        }
        try {
            Pattern.compile(regex);
            return null;
        } catch (PatternSyntaxException bad) {
            return new Refusal(
                    Errors.INVALID_REGULAR_EXPRESSION,
                    "SubscribedTopicRegex `" + regex + "` is not a valid regular expression: " + bad.getDescription()
                            + ".");
        }
    }

    private ConsumerGroupHeartbeatResponseData heartbeat(
            ConsumerGroupHeartbeatRequestData request, Client client, Turn<GroupAnswer, GroupFollowUp> turn) {
        String memberId = request.memberId();
        Group existing = groups.get(request.groupId());
        Refusal refusal = refusal(request, existing);
        if (refusal != null) {
            return response(refusal);
        }
        makeRoom(existing, turn);
        ConsumerMember before = takeOver(request, turn);
        boolean subscriptionChanged = refresh(request, client, before, turn);
        ConsumerGroup group = group(request.groupId());
        group.expectReport(memberId, turn.steadyMs());
        rebalance.retarget(group, turn);
        MemberAssignment former = before == null ? MemberAssignment.NOTHING : before.assignment();
        Reconciler.Report report = new Reconciler.Report(owned(request), joins(request));
        MemberAssignment assignment = rebalance.reconcile(group, memberId, report, subscriptionChanged, turn);
        rebalance.keepAlive(group, Objects.requireNonNull(group.member(memberId)), turn);
        int intervalMs = rebalance.heartbeatIntervalMs(group, memberId, turn.nowMs());
        group.expectReport(memberId, turn.steadyMs() + intervalMs);
        boolean sendAssignment = isFull(request) || !assignment.partitions().equals(former.partitions());
        return new ConsumerGroupHeartbeatResponseData()
                .setMemberId(memberId)
                .setMemberEpoch(assignment.memberEpoch())
                .setHeartbeatIntervalMs(intervalMs)
                .setAssignment(sendAssignment ? assignment(assignment.partitions()) : null);
    }

    static boolean joins(ConsumerGroupHeartbeatRequestData request) {
        return request.memberEpoch() == JOIN_GROUP_MEMBER_EPOCH;
    }

    /** Returns true if the member sent all its fields, as it does after an error: it may have missed its assignment. */
    private static boolean isFull(ConsumerGroupHeartbeatRequestData request) {
        return joins(request)
                || (request.rebalanceTimeoutMs() != -1
                        && (request.subscribedTopicNames() != null || request.subscribedTopicRegex() != null)
                        && request.topicPartitions() != null);
    }

    /** Returns the partitions that the member owns; null if the request does not say. */
    static @Nullable Set<PartitionId> owned(ConsumerGroupHeartbeatRequestData request) {
        if (request.topicPartitions() == null) {
            return null;
        }
        Set<PartitionId> owned = new HashSet<>();
        request.topicPartitions().forEach(topic -> topic.partitions()
                .forEach(partition -> owned.add(new PartitionId(topic.topicId(), partition))));
        return owned;
    }

    private static Assignment assignment(Set<PartitionId> partitions) {
        return new Assignment()
                .setTopicPartitions(PartitionId.byTopic(partitions).entrySet().stream()
                        .map(topic ->
                                new TopicPartitions().setTopicId(topic.getKey()).setPartitions(topic.getValue()))
                        .toList());
    }

    private static ConsumerGroupHeartbeatResponseData response(Refusal refusal) {
        return new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(refusal.error().code())
                .setErrorMessage(refusal.message());
    }

    private ConsumerGroup group(String groupId) {
        return groups.find(groupId, ConsumerGroup.class).orElseThrow();
    }

    /**
     * Makes the group id available for a consumer group. An empty group of another kind is removed; a classic group
     * with members is converted.
     */
    private void makeRoom(@Nullable Group existing, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (existing == null || existing instanceof ConsumerGroup) {
            return;
        }
        if (MemberChecks.isReplaceable(existing)) {
            existing.tombstones().forEach(turn::persist);
        } else {
            migration.upgrade(existing, turn);
        }
    }

    /**
     * Returns the member before this heartbeat, or null if it is new. A returning static member first inherits the
     * state of its old member id.
     */
    private @Nullable ConsumerMember takeOver(
            ConsumerGroupHeartbeatRequestData request, Turn<GroupAnswer, GroupFollowUp> turn) {
        ConsumerGroup group =
                groups.find(request.groupId(), ConsumerGroup.class).orElse(null);
        if (group == null) {
            return null;
        }
        ConsumerMember owner = request.instanceId() == null ? null : group.staticMember(request.instanceId());
        return owner == null || owner.memberId().equals(request.memberId())
                ? group.member(request.memberId())
                : rebalance.replace(group, owner, request.memberId(), turn);
    }

    /**
     * Adds the member or updates its subscription from the heartbeat. Returns true if the member's subscription has
     * changed.
     */
    private boolean refresh(
            ConsumerGroupHeartbeatRequestData request,
            Client client,
            @Nullable ConsumerMember before,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        if (before != null
                && before.subscription().isUnchangedBy(request, client)
                && rebalance.isUpToDate(group(request.groupId()), turn)) {
            return false;
        }
        Subscription former = before == null ? Subscription.NONE : before.subscription();
        Subscription next = former.updated(request, client);
        return rebalance.refresh(request.groupId(), request.memberId(), before, next, client.mayDescribe(), turn);
    }

    private ConsumerGroupHeartbeatResponseData leave(
            ConsumerGroupHeartbeatRequestData request, Turn<GroupAnswer, GroupFollowUp> turn) {
        String memberId = request.memberId();
        ConsumerGroup group =
                groups.find(request.groupId(), ConsumerGroup.class).orElse(null);
        if (group == null) {
            return response(members.notFound(request.groupId(), groups.get(request.groupId())));
        }
        Refusal refusal = MemberChecks.leave(group, memberId, request.instanceId());
        if (refusal != null) {
            return response(refusal);
        }
        ConsumerMember member = Objects.requireNonNull(group.member(memberId));
        if (request.memberEpoch() == LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
            turn.persist(ConsumerRecords.assignment(
                    group.groupId(), memberId, member.assignment().parked()));
            turn.followUp(new ConsumerKind.Changed(group.groupId()));
            turn.cancelTimer(new ConsumerTimer.Revocation(group.groupId(), memberId));
        } else {
            rebalance.remove(group, List.of(member), turn);
        }
        return new ConsumerGroupHeartbeatResponseData().setMemberId(memberId).setMemberEpoch(request.memberEpoch());
    }
}
