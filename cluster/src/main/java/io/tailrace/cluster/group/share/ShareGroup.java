// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.JournaledCell;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.ModernGroup;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.protocol.Errors;

/** The replicated state of one share group. Share groups commit no offsets. */
final class ShareGroup extends ModernGroup<ShareMember, NavigableSet<PartitionId>> {

    /**
     * The start of 2020, in seconds since 1970. State epochs are derived from the seconds since then, so that they fit
     * into an int.
     */
    private static final long STATE_EPOCH_ORIGIN_S = 1_577_836_800L;

    /**
     * The time that the request handler has to initialize the state of new partitions at the share coordinator. After
     * that, another heartbeat starts the initialization again.
     */
    private static final long PREPARATION_MS = 30_000;

    private final JournaledCell<SharedTopics> topics;

    /**
     * The monotonic time until which an initialization of share-partition state counts as running, so that no second
     * one is started. Not replicated.
     */
    private long preparingUntilMs;

    /** The last state epoch with which share-partitions of this group were initialized. Not replicated. */
    private int stateEpoch;

    ShareGroup(String groupId, ShareKind kind, UndoJournal journal) {
        super(groupId, kind, journal, Collections.emptyNavigableSet());
        this.topics = new JournaledCell<>(journal, SharedTopics.NONE);
    }

    // The setters below may be called only while a log record is applied.

    void setTopics(SharedTopics next) {
        topics.set(next);
    }

    void setSubscription(ShareMember stored) {
        put(memberOrUnknown(stored.memberId()).subscribed(stored));
    }

    void setAssignment(String memberId, int memberEpoch, int formerEpoch, NavigableSet<PartitionId> partitions) {
        put(memberOrUnknown(memberId).withAssignment(memberEpoch, formerEpoch, partitions));
    }

    void removeMember(String memberId) {
        remove(memberId);
    }

    private ShareMember memberOrUnknown(String memberId) {
        ShareMember known = member(memberId);
        return known == null ? ShareMember.unknown(memberId) : known;
    }

    /**
     * Returns true if the caller should initialize the state of the group's new partitions at the share coordinator.
     * Returns false if such an initialization is already running.
     */
    boolean beginPreparation(long steadyMs) {
        if (steadyMs < preparingUntilMs) {
            return false;
        }
        preparingUntilMs = steadyMs + PREPARATION_MS;
        return true;
    }

    /**
     * Returns a new state epoch for initializing a share-partition. It is derived from the clock, so that it exceeds
     * the epochs of a deleted group with the same id. Each call returns a higher value, even within one second.
     */
    int nextStateEpoch(long nowMs) {
        stateEpoch = (int) Math.max(stateEpoch + 1, nowMs / 1_000 - STATE_EPOCH_ORIGIN_S);
        return stateEpoch;
    }

    void endPreparation() {
        preparingUntilMs = 0;
    }

    SharedTopics topics() {
        return topics.get();
    }

    NavigableSet<String> subscribedTopics() {
        NavigableSet<String> names = new TreeSet<>();
        anyOrder().forEach(member -> names.addAll(member.topicNames()));
        return names;
    }

    @Override
    public GroupType type() {
        return GroupType.SHARE;
    }

    @Override
    public String stateName() {
        return isEmpty() ? "Empty" : "Stable";
    }

    /** Returns true: the group must not expire, because its positions at the share coordinator would be lost. */
    @Override
    public boolean outlivesItsOffsets() {
        return true;
    }

    @Override
    public Errors acceptCommit(OffsetRequest.Commit commit, Turn<GroupAnswer, GroupFollowUp> turn) {
        return Errors.GROUP_ID_NOT_FOUND;
    }

    @Override
    protected boolean ownsSince(ShareMember member, OffsetRequest.Offset offset, int memberEpoch) {
        return false;
    }

    /** A share group has no committed offsets, so the fetch succeeds as it does for an unknown group. */
    @Override
    public Errors acceptFetch(OffsetRequest.Fetch fetch) {
        return Errors.NONE;
    }

    @Override
    public Errors acceptOffsetDelete() {
        return Errors.GROUP_ID_NOT_FOUND;
    }

    @Override
    public boolean mayReadTopic(String topic) {
        return subscribedTopics().contains(topic);
    }

    @Override
    public List<CoordinatorRecord> tombstones() {
        List<CoordinatorRecord> tombstones = new ArrayList<>();
        members().forEach(member -> tombstones.addAll(ShareRecords.memberGone(groupId(), member.memberId())));
        tombstones.addAll(ShareRecords.groupGone(groupId()));
        return tombstones;
    }

    @Override
    public String toString() {
        return super.toString() + " topics=" + topics;
    }
}
