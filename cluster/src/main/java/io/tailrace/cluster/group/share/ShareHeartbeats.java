// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.JOIN_GROUP_MEMBER_EPOCH;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupTable;
import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.consumer.TopicCounts;
import io.tailrace.cluster.group.share.ShareHeartbeatAnswer.Preparation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles the heartbeats of share groups, in these steps:
 *
 * <ol>
 *   <li>Add or update the member (record type 10).
 *   <li>Mark new partitions as needing initial state at the share coordinator (record type 15).
 *   <li>Bump the group epoch if members, subscriptions or partitions changed (record type 11).
 *   <li>Compute a new target assignment if the group epoch is ahead of it (record types 13 and 12).
 *   <li>Give the member its assignment (record type 14).
 * </ol>
 *
 * <p>There is no revocation step, because a partition may have several readers.
 */
record ShareHeartbeats(ShareGroupSettings rules, GroupTable groups, TopicCounts topics, MemberChecks members) {

    /**
     * The start offset for a partition that is added to an already subscribed topic: it is read from its first record.
     */
    private static final long FIRST_OFFSET = 0;

    private static final long UNDECIDED = -1;

    ShareHeartbeatAnswer decide(
            ShareGroupHeartbeatRequestData beat, Client client, Turn<GroupAnswer, GroupFollowUp> turn) {
        Refusal refusal = refusal(beat);
        if (refusal != null) {
            return new ShareHeartbeatAnswer(
                    new ShareGroupHeartbeatResponseData()
                            .setErrorCode(refusal.error().code())
                            .setErrorMessage(refusal.message()),
                    Preparation.NONE);
        }
        ShareGroup group = groups.find(beat.groupId(), ShareGroup.class).orElse(null);
        if (group != null && beat.memberEpoch() == LEAVE_GROUP_MEMBER_EPOCH) {
            remove(group, beat.memberId(), turn);
            return new ShareHeartbeatAnswer(
                    new ShareGroupHeartbeatResponseData()
                            .setMemberId(beat.memberId())
                            .setMemberEpoch(LEAVE_GROUP_MEMBER_EPOCH),
                    Preparation.NONE);
        }
        return beat(beat, client, group == null ? null : group.member(beat.memberId()), turn);
    }

    private @Nullable Refusal refusal(ShareGroupHeartbeatRequestData beat) {
        if (beat.memberEpoch() < LEAVE_GROUP_MEMBER_EPOCH) {
            return MemberChecks.invalid("MemberEpoch is invalid.");
        }
        Refusal malformed =
                MemberChecks.malformed(beat.groupId(), beat.memberId(), beat.memberEpoch(), null, beat.rackId());
        if (malformed != null) {
            return malformed;
        }
        if (joins(beat)
                && (beat.subscribedTopicNames() == null
                        || beat.subscribedTopicNames().isEmpty())) {
            return MemberChecks.invalid("SubscribedTopicNames must be set in first request.");
        }
        Group existing = groups.get(beat.groupId());
        if (!(existing instanceof ShareGroup group)) {
            return existing == null && joins(beat) ? null : members.notFound(beat.groupId(), existing);
        }
        if (beat.memberEpoch() == LEAVE_GROUP_MEMBER_EPOCH) {
            return MemberChecks.leave(group, beat.memberId(), null);
        }
        return joins(beat) && group.member(beat.memberId()) == null && group.size() >= members.maxSize()
                ? members.full()
                : members.heartbeat(group, beat.memberId(), beat.memberEpoch(), null, Set.of());
    }

    private ShareHeartbeatAnswer beat(
            ShareGroupHeartbeatRequestData beat,
            Client client,
            @Nullable ShareMember before,
            Turn<GroupAnswer, GroupFollowUp> turn) {
        String groupId = beat.groupId();
        ShareMember next = (before == null ? ShareMember.unknown(beat.memberId()) : before).updated(beat, client);
        if (!next.equals(before)) {
            turn.persist(ShareRecords.member(groupId, next));
        }
        ShareGroup group = groups.find(groupId, ShareGroup.class).orElseThrow();
        Preparation toPrepare = prepare(group, turn);
        long hash = topics.hash(group.subscribedTopics());
        if (before == null || !next.topicNames().equals(before.topicNames()) || hash != group.metadataHash()) {
            turn.persist(ShareRecords.epoch(groupId, group.epoch() + 1, hash));
        }
        retarget(group, turn);
        ShareMember assignedMember = assignmentFor(group, beat.memberId(), turn);
        keepAlive(group, beat.memberId(), turn);
        boolean sendAssignment = joins(beat)
                || beat.subscribedTopicNames() != null
                || beat.memberEpoch() != assignedMember.memberEpoch()
                || (before != null && !before.assigned().equals(assignedMember.assigned()));
        return new ShareHeartbeatAnswer(
                new ShareGroupHeartbeatResponseData()
                        .setMemberId(beat.memberId())
                        .setMemberEpoch(assignedMember.memberEpoch())
                        .setHeartbeatIntervalMs(rules.heartbeatIntervalMs(topics.groupConfigs(groupId)))
                        .setAssignment(sendAssignment ? assignment(assignedMember.assigned()) : null),
                toPrepare);
    }

    private static boolean joins(ShareGroupHeartbeatRequestData beat) {
        return beat.memberEpoch() == JOIN_GROUP_MEMBER_EPOCH;
    }

    private static Assignment assignment(Set<PartitionId> partitions) {
        Assignment assignment = new Assignment();
        PartitionId.byTopic(partitions).forEach((topicId, numbers) -> assignment
                .topicPartitions()
                .add(new TopicPartitions().setTopicId(topicId).setPartitions(numbers)));
        return assignment;
    }

    private Preparation prepare(ShareGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        SharedTopics known = group.topics();
        Map<PartitionId, Long> starts = new TreeMap<>();
        topics.counts(group.subscribedTopics()).forEach((topicId, count) -> {
            long start = known.knows(topicId) ? FIRST_OFFSET : UNDECIDED;
            for (int partition = 0; partition < count; partition++) {
                PartitionId id = new PartitionId(topicId, partition);
                if (!known.prepared().contains(id)) {
                    starts.put(id, start);
                }
            }
        });
        if (starts.isEmpty() || !group.beginPreparation(turn.steadyMs())) {
            return Preparation.NONE;
        }
        if (!known.preparing().containsAll(starts.keySet())) {
            turn.persist(ShareRecords.topics(group.groupId(), known.preparing(starts.keySet()), this::name));
        }
        return new Preparation(group.nextStateEpoch(turn.nowMs()), starts);
    }

    private String name(Uuid topicId) {
        return topics.name(topicId).orElse("");
    }

    /**
     * Handles the report that the share coordinator has initialized the state of these partitions. They can now be
     * assigned to members.
     */
    Errors prepared(PartitionsPrepared done, Turn<GroupAnswer, GroupFollowUp> turn) {
        ShareGroup group = groups.find(done.groupId(), ShareGroup.class).orElse(null);
        if (group == null) {
            return Errors.GROUP_ID_NOT_FOUND;
        }
        group.endPreparation();
        if (!group.topics().prepared().containsAll(done.partitions())) {
            turn.persist(ShareRecords.topics(group.groupId(), group.topics().prepared(done.partitions()), this::name));
            turn.persist(ShareRecords.epoch(group.groupId(), group.epoch() + 1, group.metadataHash()));
        }
        return Errors.NONE;
    }

    private void retarget(ShareGroup group, Turn<GroupAnswer, GroupFollowUp> turn) {
        int intervalMs = rules.assignmentIntervalMs(topics.groupConfigs(group.groupId()));
        if (!group.isTargetDue(turn.nowMs(), intervalMs)) {
            return;
        }
        Map<Uuid, Integer> counts = topics.counts(group.subscribedTopics());
        NavigableSet<PartitionId> readable = new TreeSet<>(group.topics().prepared());
        readable.removeIf(partition -> partition.partition() >= counts.getOrDefault(partition.topicId(), 0));
        List<ShareAssignor.Candidate> candidates = new ArrayList<>();
        for (ShareMember member : group.members()) {
            candidates.add(new ShareAssignor.Candidate(
                    member.memberId(),
                    new TreeSet<>(topics.counts(member.topicNames()).keySet()),
                    group.target(member.memberId()),
                    topics.memberRack(member.rackId())));
        }
        ShareAssignor.assign(candidates, readable, topics.racks()).forEach((memberId, target) -> {
            if (!target.equals(group.target(memberId))) {
                turn.persist(ShareRecords.target(group.groupId(), memberId, target));
            }
        });
        turn.persist(ShareRecords.targetEpoch(group.groupId(), group.epoch(), turn.nowMs()));
    }

    private static ShareMember assignmentFor(ShareGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        ShareMember member = Objects.requireNonNull(group.member(memberId));
        NavigableSet<PartitionId> target = group.target(memberId);
        if (member.memberEpoch() == group.targetEpoch() && member.assigned().equals(target)) {
            return member;
        }
        turn.persist(ShareRecords.currentAssignment(
                group.groupId(), memberId, group.targetEpoch(), member.memberEpoch(), target));
        return Objects.requireNonNull(group.member(memberId));
    }

    /** Restarts the member's session timer. */
    void keepAlive(ShareGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        turn.setTimer(
                new ShareKind.Session(group.groupId(), memberId),
                rules.sessionTimeoutMs(topics.groupConfigs(group.groupId())));
    }

    /** Removes a member and bumps the group epoch, so that the other members get new assignments. */
    void remove(ShareGroup group, String memberId, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (group.member(memberId) != null) {
            ShareRecords.memberGone(group.groupId(), memberId).forEach(turn::persist);
            turn.cancelTimer(new ShareKind.Session(group.groupId(), memberId));
            turn.persist(ShareRecords.epoch(group.groupId(), group.epoch() + 1, topics.hash(group.subscribedTopics())));
            turn.followUp(new ShareKind.Removed(group.groupId(), memberId));
        }
    }
}
