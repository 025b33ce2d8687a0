// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import java.util.Set;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The checks that heartbeats of consumer, streams and share groups have in common, with Kafka's errors and messages. A
 * check returns null if it passes.
 *
 * @param kind the group's kind in error messages
 * @param unit the word for the assigned items in error messages: partitions or tasks
 * @param maxSize the maximum number of members
 */
public record MemberChecks(String kind, String unit, int maxSize) {

    /** Validates the fields of a request, without looking at the group. */
    public static @Nullable Refusal malformed(
            String groupId, String memberId, int memberEpoch, @Nullable String instanceId, @Nullable String rackId) {
        if (groupId.isBlank()) {
            return invalid("GroupId can't be empty.");
        }
        if (memberId.isBlank()) {
            return invalid("MemberId can't be empty.");
        }
        if (instanceId != null && instanceId.isBlank()) {
            return invalid("InstanceId can't be empty.");
        }
        if (rackId != null && rackId.isBlank()) {
            return invalid("RackId can't be empty.");
        }
        if (memberEpoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
            return invalid("MemberEpoch is invalid.");
        }
        return memberEpoch == LEAVE_GROUP_STATIC_MEMBER_EPOCH && instanceId == null
                ? invalid("InstanceId can't be null.")
                : null;
    }

    public static Refusal invalid(String message) {
        return new Refusal(Errors.INVALID_REQUEST, message);
    }

    /**
     * Returns true if a joining member may replace this group. Only an empty classic group is replaced; its offsets are
     * kept.
     */
    public static boolean isReplaceable(Group existing) {
        return existing.type() == GroupType.CLASSIC && existing.isEmpty();
    }

    /**
     * Returns the GROUP_ID_NOT_FOUND error for an id that names no group of this protocol.
     *
     * @param existing the group of another protocol that has this id; null if there is none
     */
    public Refusal notFound(String groupId, @Nullable Group existing) {
        return new Refusal(
                Errors.GROUP_ID_NOT_FOUND,
                existing == null
                        ? "Group " + groupId + " not found."
                        : "Group " + groupId + " is not a " + kind + " group.");
    }

    public Refusal full() {
        return new Refusal(
                Errors.GROUP_MAX_SIZE_REACHED,
                "The " + kind + " group has reached its maximum capacity of " + maxSize + " members.");
    }

    /**
     * Validates the member id, instance id and epoch of a heartbeat.
     *
     * @param owned the partitions or tasks that the member reports; null if it reports none
     */
    public <M extends ModernGroup.Member> @Nullable Refusal heartbeat(
            ModernGroup<M, ?> group,
            String memberId,
            int memberEpoch,
            @Nullable String instanceId,
            @Nullable Set<?> owned) {
        boolean joins = memberEpoch == JOIN_GROUP_MEMBER_EPOCH;
        M member = instanceId == null ? group.member(memberId) : group.staticMember(instanceId);
        if (member == null) {
            return joins ? null : unknown(memberId, instanceId);
        }
        if (member.memberId().equals(memberId)) {
            return joins ? null : epoch(member, memberEpoch, owned);
        }
        if (!joins) {
            return fenced(memberId, member);
        }
        return member.memberEpoch() == LEAVE_GROUP_STATIC_MEMBER_EPOCH || member.usesClassic()
                ? null
                : new Refusal(
                        Errors.UNRELEASED_INSTANCE_ID,
                        "Static member " + memberId + " with instance id " + instanceId
                                + " cannot join the group because the instance id is owned by " + member.memberId()
                                + " member.");
    }

    /** Checks that a member may leave. */
    public static <M extends ModernGroup.Member> @Nullable Refusal leave(
            ModernGroup<M, ?> group, String memberId, @Nullable String instanceId) {
        M member = instanceId == null ? group.member(memberId) : group.staticMember(instanceId);
        if (member == null) {
            return unknown(memberId, null);
        }
        return member.memberId().equals(memberId) ? null : fenced(memberId, member);
    }

    private static Refusal unknown(String memberId, @Nullable String instanceId) {
        return new Refusal(
                Errors.UNKNOWN_MEMBER_ID,
                instanceId == null
                        ? "Member " + memberId + " is not a member of the group."
                        : "Instance id " + instanceId + " is unknown.");
    }

    private static Refusal fenced(String memberId, ModernGroup.Member owner) {
        return new Refusal(
                Errors.FENCED_INSTANCE_ID,
                "Static member " + memberId + " with instance id " + owner.instanceId() + " was fenced by member "
                        + owner.memberId() + ".");
    }

    /**
     * Requires the member's current epoch. Also accepts the previous epoch if the member has only missed a response.
     */
    private @Nullable Refusal epoch(ModernGroup.Member member, int epoch, @Nullable Set<?> owned) {
        boolean lostResponse = epoch < member.memberEpoch()
                && epoch == member.previousEpoch()
                && owned != null
                && member.assigned().containsAll(owned);
        boolean isReadable = !member.hasUnknownState() || Set.of().equals(owned);
        if (isReadable && (epoch == member.memberEpoch() || lostResponse)) {
            return null;
        }
        return new Refusal(
                Errors.FENCED_MEMBER_EPOCH,
                "The " + kind + " group member has a " + (epoch > member.memberEpoch() ? "greater" : "smaller")
                        + " member epoch (" + epoch + ") than the one known by the group coordinator ("
                        + member.memberEpoch() + "). The member must abandon all its " + unit + " and rejoin.");
    }
}
