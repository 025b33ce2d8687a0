// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorState;
import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.group.classic.ClassicKind;
import io.tailrace.cluster.group.classic.Handover;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/**
 * The groups and committed offsets of one {@code __consumer_offsets} partition.
 *
 * <p>It handles what all groups have in common: offsets, listing and deletion. Each group protocol is a {@link GroupKind}. The
 * classic kind is always present, since a group that only stores offsets is a classic group without members. The broker adds the
 * others when it starts:
 *
 * <pre>
 *   request, record, timer or follow-up
 *      -> OffsetRequest, AdminRequest, offset record: here
 *      -> else the kind of the group of that id, if it serves the request
 *      -> else the first kind that does
 * </pre>
 */
public final class GroupMachine implements CoordinatorState<GroupRequest, GroupAnswer, GroupFollowUp> {

    private enum OwnTimer implements TimerKey {
        EXPIRE
    }

    /** The estimated heap size of a parsed record and its key, without their variable parts. */
    private static final int RECORD_BYTES = 400;

    /**
     * The estimated heap bytes for each serialized byte of a group record whose assignments are parsed into objects.
     * Classic groups keep their assignments as bytes, and use the lower {@code CLASSIC_FACTOR}.
     */
    private static final int PARSED_FACTOR = 8;

    private static final int CLASSIC_FACTOR = 2;

    private final GroupSettings rules;
    private final GroupTable groups;
    private final OffsetTable offsets;
    private final OffsetDecisions offsetDecisions;
    private final List<GroupKind> kinds = new ArrayList<>();
    private final ClassicKind classic;

    /**
     * The estimated heap size of the state that each group record has created, by record key. Offsets are counted
     * elsewhere. Estimating from the records works for every group protocol.
     */
    private final JournaledMap<ApiMessage, Long> recordBytes;

    /**
     * The topic id of the last applied offset. Consecutive offsets usually belong to one topic, so they share this
     * instance to save heap.
     */
    private Uuid lastTopicId = Uuid.ZERO_UUID;

    /**
     * @param furtherKinds factories for the group protocols other than classic. A request goes to the first protocol in
     *     this order that can handle it
     */
    public GroupMachine(
            GroupSettings rules,
            UndoJournal journal,
            List<BiFunction<GroupTable, Handover, ? extends GroupKind>> furtherKinds) {
        this.rules = rules;
        this.groups = new GroupTable(journal);
        this.offsets = new OffsetTable(journal);
        this.recordBytes = new JournaledMap<>(journal, (key, bytes) -> bytes);
        this.classic = new ClassicKind(rules, groups);
        this.offsetDecisions = new OffsetDecisions(rules, groups, offsets, classic::newGroup);
        kinds.add(classic);
        furtherKinds.forEach(kind -> kinds.add(kind.apply(groups, classic.handover())));
    }

    public GroupTable groups() {
        return groups;
    }

    public OffsetTable offsets() {
        return offsets;
    }

    @Override
    public void decide(GroupRequest request, long ticket, Turn<GroupAnswer, GroupFollowUp> turn) {
        switch (request) {
            case OffsetRequest about -> offsetDecisions.decide(about, ticket, turn);
            case AdminRequest.ListGroups list -> turn.reply(ticket, list(list));
            case AdminRequest.ListPositions positions -> turn.reply(ticket, positions());
            case AdminRequest.Delete delete -> turn.reply(ticket, delete(delete.groupId(), turn));
            default -> kindFor(request, turn).decide(request, ticket, turn);
        }
    }

    @Override
    public Growth growth(GroupRequest request) {
        boolean grows =
                request instanceof OffsetRequest.Commit commit ? offsetDecisions.grows(commit) : request.joins();
        if (!grows) {
            return Growth.NONE;
        }
        return groups.get(request.groupId()) == null ? Growth.NEW_ENTRY : Growth.WITHIN_ENTRY;
    }

    @Override
    public long softBytes() {
        return classic.softBytes();
    }

    private GroupKind kindFor(GroupRequest request, Turn<GroupAnswer, GroupFollowUp> turn) {
        Group group = groups.get(request.groupId());
        if (group != null && group.isEmpty() && request.replacesEmptyGroup(group.type())) {
            group = classic.replace(group, turn);
        }
        if (group != null && group.kind().serves(request)) {
            return group.kind();
        }
        for (GroupKind kind : kinds) {
            if (kind.serves(request)) {
                return kind;
            }
        }
        throw new IllegalStateException("no kind of group serves " + request.getClass());
    }

    private AdminRequest.Listed list(AdminRequest.ListGroups list) {
        List<AdminRequest.Listing> listed = new ArrayList<>(groups.size());
        for (Group group : groups.all()) {
            String state = group.stateName();
            String type = group.type().toString();
            if (matches(list.states(), state) && matches(list.types(), type)) {
                listed.add(new AdminRequest.Listing(group.groupId(), group.protocolType(), state, type));
            }
        }
        return new AdminRequest.Listed(listed);
    }

    private AdminRequest.Positions positions() {
        List<AdminRequest.Position> positions = new ArrayList<>();
        for (Group group : groups.sorted()) {
            for (TopicPartition partition : offsets.partitions(group.groupId())) {
                CommittedOffset offset = offsets.get(group.groupId(), partition);
                if (offset != null) {
                    positions.add(new AdminRequest.Position(group.groupId(), partition, offset.offset()));
                }
            }
        }
        return new AdminRequest.Positions(positions);
    }

    private static boolean matches(Set<String> wanted, String value) {
        return wanted.isEmpty() || wanted.contains(value.toLowerCase(Locale.ROOT));
    }

    private AdminRequest.Done delete(String groupId, Turn<GroupAnswer, GroupFollowUp> turn) {
        Group group = groups.get(groupId);
        if (group == null) {
            return new AdminRequest.Done(Errors.GROUP_ID_NOT_FOUND, "Group " + groupId + " not found.");
        }
        Errors refusal = group.acceptDelete();
        if (refusal == Errors.NONE) {
            offsetDecisions.deleteAll(groupId, turn);
            group.tombstones().forEach(turn::persist);
        }
        return new AdminRequest.Done(refusal, null);
    }

    @Override
    public void apply(CoordinatorRecord record, long producerId) {
        if (record.key() instanceof OffsetCommitKey key) {
            TopicPartition partition = new TopicPartition(key.topic().intern(), key.partition());
            if (record.value() instanceof OffsetCommitValue value) {
                if (!value.topicId().equals(lastTopicId)) {
                    lastTopicId = value.topicId();
                }
                offsets.apply(
                        key.group(),
                        partition,
                        OffsetRecords.read(value, record.valueVersion(), lastTopicId),
                        producerId);
                addOffsetGroup(key.group());
            } else {
                offsets.apply(key.group(), partition, null, producerId);
            }
            return;
        }
        for (GroupKind kind : kinds) {
            if (kind.owns(record.key())) {
                kind.apply(record);
                weigh(record, kind == classic ? CLASSIC_FACTOR : PARSED_FACTOR);
                return;
            }
        }
        // No group protocol of this broker knows this record type, so it is skipped. It stays in the log for a broker
        // that does.
    }

    private void weigh(CoordinatorRecord record, int factor) {
        ApiMessage value = record.value();
        if (value == null) {
            recordBytes.remove(record.key());
            return;
        }
        ObjectSerializationCache cache = new ObjectSerializationCache();
        long keyBytes = record.key().size(cache, (short) 0);
        recordBytes.put(
                record.key(), RECORD_BYTES + 2 * keyBytes + (long) factor * value.size(cache, record.valueVersion()));
    }

    private void addOffsetGroup(String groupId) {
        if (groups.get(groupId) == null) {
            groups.put(classic.newGroup(groupId));
        }
    }

    @Override
    public void applyMarker(long producerId, short producerEpoch, boolean committed) {
        offsets.applyMarker(producerId, committed).forEach(this::addOffsetGroup);
    }

    @Override
    public void onLoaded(Turn<GroupAnswer, GroupFollowUp> turn) {
        // The log may hold offsets of a group whose own record is gone. Create an empty group for them, because offsets
        // are expired group by group.
        offsets.groupIds().forEach(this::addOffsetGroup);
        kinds.forEach(kind -> kind.onLoaded(turn));
        turn.setTimer(OwnTimer.EXPIRE, rules.expiryCheckMs());
    }

    @Override
    public void onTimer(TimerKey timer, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (timer == OwnTimer.EXPIRE) {
            offsetDecisions.expire("", turn);
            turn.setTimer(OwnTimer.EXPIRE, rules.expiryCheckMs());
            return;
        }
        for (GroupKind kind : kinds) {
            if (kind.owns(timer)) {
                kind.onTimer(timer, turn);
                return;
            }
        }
    }

    @Override
    public void onDurable(GroupFollowUp followUp, Turn<GroupAnswer, GroupFollowUp> turn) {
        if (followUp instanceof OffsetDecisions.Remainder remainder) {
            offsetDecisions.resume(remainder, turn);
            return;
        }
        for (GroupKind kind : kinds) {
            if (kind.owns(followUp)) {
                kind.onDurable(followUp, turn);
                return;
            }
        }
    }

    @Override
    public void onRefused(GroupFollowUp followUp, Errors error, Turn<GroupAnswer, GroupFollowUp> turn) {
        for (GroupKind kind : kinds) {
            if (kind.owns(followUp)) {
                kind.onRefused(followUp, error, turn);
                return;
            }
        }
    }
}
