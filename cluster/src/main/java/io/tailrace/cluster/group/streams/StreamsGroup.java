// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.JournaledCell;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.group.ModernGroup;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.group.streams.StreamsRecords.GroupEpoch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The replicated state of one streams group, with an index from tasks to their owners. */
final class StreamsGroup extends ModernGroup<StreamsMember, NavigableMap<TaskId, TaskRole>> {

    private final JournaledCell<GroupEpoch> groupEpoch;
    private final JournaledCell<Optional<Topology>> topology;
    /** The members that have a task, or have to revoke it, with their role. */
    private final JournaledMap<TaskId, Map<String, TaskRole>> holders;

    private final StreamsSoftState soft = new StreamsSoftState();

    StreamsGroup(String groupId, StreamsKind kind, UndoJournal journal) {
        super(groupId, kind, journal, Collections.emptyNavigableMap());
        this.groupEpoch = new JournaledCell<>(journal, GroupEpoch.NONE);
        this.topology = new JournaledCell<>(journal, Optional.empty());
        this.holders = new JournaledMap<>(journal);
    }

    // The setters below may be called only while a log record is applied.

    void setEpoch(GroupEpoch next) {
        setEpoch(next.epoch(), next.metadataHash());
        groupEpoch.set(next);
    }

    void setTopology(@Nullable Topology next) {
        topology.set(Optional.ofNullable(next));
        soft.forgetTopology();
    }

    void setMetadata(String memberId, MemberMetadata metadata) {
        StreamsMember before = member(memberId);
        put(new StreamsMember(memberId, metadata, before == null ? TaskAssignment.NOTHING : before.assignment()));
        soft.forgetEndpoints();
    }

    void setAssignment(String memberId, TaskAssignment assignment) {
        StreamsMember before = member(memberId);
        if (before != null) {
            release(before);
        }
        put(new StreamsMember(memberId, before == null ? MemberMetadata.NONE : before.metadata(), assignment));
        assignment.held().forEach((task, role) -> {
            Map<String, TaskRole> having = new TreeMap<>(holders(task));
            having.put(memberId, role);
            holders.put(task, having);
        });
        soft.forgetEndpoints();
    }

    /**
     * Applies the tombstone of a member's assignment. The member may be unknown, because compaction may have removed
     * its other records.
     */
    void removeAssignment(String memberId) {
        StreamsMember before = member(memberId);
        if (before != null) {
            release(before);
            put(before.with(TaskAssignment.NOTHING));
            soft.forgetEndpoints();
        }
    }

    void removeMember(String memberId) {
        StreamsMember removed = remove(memberId);
        soft.forgetMember(memberId);
        if (removed != null) {
            release(removed);
            soft.forgetEndpoints();
        }
    }

    private void release(StreamsMember member) {
        for (TaskId task : member.assignment().held().keySet()) {
            Map<String, TaskRole> having = new TreeMap<>(holders(task));
            having.remove(member.memberId());
            if (having.isEmpty()) {
                holders.remove(task);
            } else {
                holders.put(task, having);
            }
        }
    }

    private Map<String, TaskRole> holders(TaskId task) {
        Map<String, TaskRole> having = holders.get(task);
        return having == null ? Map.of() : having;
    }

    GroupEpoch groupEpoch() {
        return groupEpoch.get();
    }

    Optional<Topology> topology() {
        return topology.get();
    }

    StreamsSoftState soft() {
        return soft;
    }

    /**
     * Returns true if the member can be given the task in this role now. No other member of the same process may have
     * the task in any role, and an active task must not be active on any other member.
     */
    boolean isFree(TaskId task, TaskRole role, StreamsMember member) {
        return holders(task).entrySet().stream().allMatch(holder -> {
            StreamsMember other = member(holder.getKey());
            return other == null
                    || other.memberId().equals(member.memberId())
                    || !((role == TaskRole.ACTIVE && holder.getValue() == TaskRole.ACTIVE)
                            || other.metadata()
                                    .processId()
                                    .equals(member.metadata().processId()));
        });
    }

    @Override
    public GroupType type() {
        return GroupType.STREAMS;
    }

    @Override
    public String stateName() {
        boolean isReady = topology()
                .filter(known -> known.epoch() == groupEpoch().validTopologyEpoch())
                .isPresent();
        return isEmpty() || isReady ? super.stateName() : "NotReady";
    }

    @Override
    protected boolean ownsSince(StreamsMember member, OffsetRequest.Offset offset, int memberEpoch) {
        TopicPartition partition = offset.partition();
        TaskAssignment assignment = member.assignment();
        return topology()
                .flatMap(known -> known.reader(partition.topic(), partition.partition()))
                .filter(task -> runsSince(assignment.assigned().get(task), memberEpoch)
                        || runsSince(assignment.revoking().get(task), memberEpoch))
                .isPresent();
    }

    private static boolean runsSince(@Nullable Grant grant, int epoch) {
        return grant != null && grant.role() == TaskRole.ACTIVE && grant.since() <= epoch;
    }

    @Override
    public boolean mayReadTopic(String topic) {
        return !isEmpty()
                && topology()
                        .filter(known -> known.reader(topic, 0).isPresent())
                        .isPresent();
    }

    @Override
    public List<CoordinatorRecord> tombstones() {
        List<CoordinatorRecord> tombstones = new ArrayList<>();
        members().forEach(member -> tombstones.addAll(StreamsRecords.memberGone(groupId(), member.memberId())));
        tombstones.addAll(StreamsRecords.groupGone(groupId()));
        return tombstones;
    }

    @Override
    public String toString() {
        return super.toString() + " epoch=" + groupEpoch + " topology=" + topology + " holders="
                + new TreeMap<>(holders.asMap());
    }
}
