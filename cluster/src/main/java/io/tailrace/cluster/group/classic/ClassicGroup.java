// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.JournaledCell;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.group.CommittedOffset;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.OffsetRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One classic group: its members and its generation. {@link Rebalances} runs its rebalances.
 *
 * <p>The {@link ClassicSnapshot} is replicated. The rest is built from it when the partition is loaded.
 */
final class ClassicGroup implements Group {

    /** The protocol type whose subscriptions the coordinator can read. */
    private static final String CONSUMER = "consumer";

    private final String groupId;
    private final ClassicKind kind;
    private final JournaledCell<Optional<ClassicSnapshot>> snapshot;

    private ClassicState state = ClassicState.EMPTY;
    private long stateSinceMs = -1;
    private int generation;
    private String protocolType = "";
    private @Nullable String protocolName;
    private @Nullable String leader;
    private final Map<String, ClassicMember> members = new LinkedHashMap<>();
    private final Map<String, String> memberByInstance = new HashMap<>();
    /** Ids of members that must join a second time, with this id (KIP-394), and have not done so yet. */
    private final Set<String> pendingMemberIds = new LinkedHashSet<>();
    /** Members of this generation that have not sent SyncGroup yet. */
    private final Set<String> unsynced = new LinkedHashSet<>();

    /** Set while the first rebalance of an empty group waits for more members, otherwise null. */
    private @Nullable InitialDelay initialDelay;

    private boolean memberAdded;
    private boolean storingAssignment;

    ClassicGroup(String groupId, ClassicKind kind, UndoJournal journal) {
        this.groupId = groupId;
        this.kind = kind;
        this.snapshot = new JournaledCell<>(journal, Optional.empty());
    }

    Optional<ClassicSnapshot> snapshot() {
        return snapshot.get();
    }

    void setSnapshot(ClassicSnapshot next) {
        snapshot.set(Optional.of(next));
    }

    /** Restores the live state from the snapshot after a load, when no requests are pending. */
    void restore() {
        snapshot.get().ifPresent(known -> {
            var value = known.value();
            generation = value.generation();
            protocolType = value.protocolType();
            protocolName = value.protocol();
            leader = value.leader();
            stateSinceMs = value.currentStateTimestamp();
            value.members().forEach(stored -> {
                int rebalanceMs = stored.rebalanceTimeout() == -1 ? stored.sessionTimeout() : stored.rebalanceTimeout();
                ClassicMember member = new ClassicMember(
                        stored.memberId(),
                        stored.groupInstanceId(),
                        stored.clientId(),
                        stored.clientHost(),
                        List.of(new ClassicProtocol(
                                value.protocol() == null ? "" : value.protocol(), stored.subscription())),
                        stored.sessionTimeout(),
                        rebalanceMs);
                member.assign(stored.assignment());
                members.put(member.memberId(), member);
                if (member.instanceId() != null) {
                    memberByInstance.put(member.instanceId(), member.memberId());
                }
            });
            state = members.isEmpty() ? ClassicState.EMPTY : ClassicState.STABLE;
        });
    }

    /**
     * Turns this into a stable classic group with the given members, which come from a consumer group that is
     * downgraded or from another cluster.
     */
    void become(Roster roster, String type, long nowMs) {
        generation = roster.generation();
        for (Roster.Member each : roster.members()) {
            ClassicMember member = new ClassicMember(
                    each.memberId(),
                    each.instanceId(),
                    each.clientId(),
                    each.clientHost(),
                    each.protocols(),
                    each.sessionTimeoutMs(),
                    each.rebalanceTimeoutMs());
            member.assign(each.assignment());
            add(member, type);
        }
        protocolName = electProtocol();
        enter(ClassicState.STABLE, nowMs);
    }

    /**
     * Turns this into a stable group with members that are imported from another cluster. Their generation and leader
     * are unknown, because no Kafka response contains them.
     */
    void takeOver(List<Roster.Member> imported, String type, long nowMs) {
        become(new Roster(0, null, imported), type, nowMs);
        leader = null;
    }

    /** Returns the members and their assignments in a protocol-neutral form, for the upgrade to a consumer group. */
    Roster roster() {
        return new Roster(
                generation,
                protocolName,
                members.values().stream()
                        .map(member -> new Roster.Member(
                                member.memberId(),
                                member.instanceId(),
                                member.clientId(),
                                member.clientHost(),
                                member.protocols(),
                                member.sessionTimeoutMs(),
                                member.rebalanceTimeoutMs(),
                                member.assignment()))
                        .toList());
    }

    ClassicState state() {
        return state;
    }

    void enter(ClassicState next, long nowMs) {
        state = next;
        stateSinceMs = nowMs;
        if (next != ClassicState.COMPLETING_REBALANCE) {
            storingAssignment = false;
        }
    }

    int generation() {
        return generation;
    }

    /**
     * Returns true if the members were imported from another cluster, and the generation is still unknown because none
     * of them has sent a request. Such a group is recognized by having a protocol in generation 0, which no other group
     * has.
     */
    boolean lacksGeneration() {
        return generation == 0 && protocolName != null;
    }

    /**
     * Returns true if the generation that a member sends is the current one. A group whose members were imported from
     * another cluster does not know its generation, and adopts the first one that a member sends.
     */
    boolean acceptsGeneration(int named) {
        if (lacksGeneration() && named > 0) {
            generation = named;
        }
        return named == generation;
    }

    @Nullable
    String protocolName() {
        return protocolName;
    }

    @Nullable
    String leader() {
        return leader;
    }

    boolean isLeader(String memberId) {
        return memberId.equals(leader);
    }

    /** Starts the next generation with the current members. */
    void beginGeneration(long nowMs) {
        generation++;
        unsynced.clear();
        if (members.isEmpty()) {
            protocolName = null;
            leader = null;
            enter(ClassicState.EMPTY, nowMs);
        } else {
            protocolName = electProtocol();
            unsynced.addAll(members.keySet());
            enter(ClassicState.COMPLETING_REBALANCE, nowMs);
        }
    }

    /** Elects a leader among the members that have joined; false if there are none. */
    boolean electLeader() {
        ClassicMember current = leader == null ? null : members.get(leader);
        if (current != null && current.awaitsJoin()) {
            return true;
        }
        for (ClassicMember member : members.values()) {
            if (member.awaitsJoin()) {
                leader = member.memberId();
                return true;
            }
        }
        return false;
    }

    /**
     * Returns true if the joining client is compatible with the group: it has the same protocol type, and offers at
     * least one protocol that all members support.
     */
    boolean admits(JoinGroupRequestData join) {
        if (join.protocolType().isEmpty() || join.protocols().isEmpty()) {
            return false;
        }
        return state == ClassicState.EMPTY
                || protocolType.equals(join.protocolType())
                        && join.protocols().stream().anyMatch(protocol -> everyoneKnows(protocol.name()));
    }

    private boolean everyoneKnows(String protocol) {
        return members.values().stream().allMatch(member -> member.knows(protocol));
    }

    /**
     * Elects a protocol that all members support. Each member votes for the first such protocol in its list. A tie is
     * broken by the order of preference of the oldest member.
     */
    String electProtocol() {
        List<String> candidates = members.values().iterator().next().protocols().stream()
                .map(ClassicProtocol::name)
                .filter(this::everyoneKnows)
                .toList();
        Map<String, Integer> votes = new LinkedHashMap<>();
        candidates.forEach(candidate -> votes.put(candidate, 0));
        members.values()
                .forEach(member -> member.vote(candidates).ifPresent(vote -> votes.merge(vote, 1, Integer::sum)));
        String elected = "";
        int maxVotes = -1;
        for (Map.Entry<String, Integer> candidate : votes.entrySet()) {
            if (candidate.getValue() > maxVotes) {
                maxVotes = candidate.getValue();
                elected = candidate.getKey();
            }
        }
        return elected;
    }

    Collection<ClassicMember> members() {
        return members.values();
    }

    @Nullable
    ClassicMember member(String memberId) {
        return members.get(memberId);
    }

    boolean hasMember(String memberId) {
        return members.containsKey(memberId);
    }

    Optional<String> memberOfInstance(@Nullable String instanceId) {
        return instanceId == null ? Optional.empty() : Optional.ofNullable(memberByInstance.get(instanceId));
    }

    /** Checks the ids that a member sends; NONE if they match. */
    Errors identify(String memberId, @Nullable String instanceId) {
        if (instanceId != null) {
            String owner = memberByInstance.get(instanceId);
            if (owner == null) {
                return Errors.UNKNOWN_MEMBER_ID;
            }
            if (!owner.equals(memberId)) {
                return Errors.FENCED_INSTANCE_ID;
            }
        }
        return members.containsKey(memberId) ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID;
    }

    void add(ClassicMember member, String type) {
        if (members.isEmpty()) {
            protocolType = type;
        }
        members.put(member.memberId(), member);
        if (member.instanceId() != null) {
            memberByInstance.put(member.instanceId(), member.memberId());
        }
        if (leader == null) {
            leader = member.memberId();
        }
        pendingMemberIds.remove(member.memberId());
    }

    void remove(ClassicMember member) {
        members.remove(member.memberId());
        unsynced.remove(member.memberId());
        if (member.instanceId() != null) {
            memberByInstance.remove(member.instanceId(), member.memberId());
        }
        if (isLeader(member.memberId())) {
            leader = members.isEmpty() ? null : members.keySet().iterator().next();
        }
    }

    /**
     * Gives a returning static member its new member id. The member keeps its position in the group's order of members.
     */
    ClassicMember rename(ClassicMember member, String newMemberId) {
        ClassicMember renamed = member.renamed(newMemberId);
        List<ClassicMember> all = new ArrayList<>(members.values());
        members.clear();
        all.forEach(each -> {
            ClassicMember kept = each == member ? renamed : each;
            members.put(kept.memberId(), kept);
        });
        if (member.instanceId() != null) {
            memberByInstance.put(member.instanceId(), newMemberId);
        }
        if (isLeader(member.memberId())) {
            leader = newMemberId;
        }
        if (unsynced.remove(member.memberId())) {
            unsynced.add(newMemberId);
        }
        return renamed;
    }

    Set<String> pendingMemberIds() {
        return pendingMemberIds;
    }

    Set<String> unsynced() {
        return unsynced;
    }

    /**
     * Returns true if all members have sent JoinGroup for this rebalance. That includes new members that were given an
     * id and must join again with it (KIP-394), unless the group has no other members.
     */
    boolean everyoneJoined() {
        return members.isEmpty()
                || pendingMemberIds.isEmpty() && members.values().stream().allMatch(ClassicMember::awaitsJoin);
    }

    long joinedCount() {
        return members.values().stream().filter(ClassicMember::awaitsJoin).count();
    }

    /** Returns the longest rebalance timeout of the members. */
    int rebalanceTimeoutMs() {
        return members.values().stream()
                .mapToInt(ClassicMember::rebalanceTimeoutMs)
                .max()
                .orElse(0);
    }

    /**
     * The initial rebalance delay.
     *
     * @param delayMs the length of the current wait
     * @param remainingMs the time by which the delay may still be extended
     */
    record InitialDelay(long delayMs, long remainingMs) {}

    @Nullable
    InitialDelay initialDelay() {
        return initialDelay;
    }

    void setInitialDelay(@Nullable InitialDelay delay) {
        initialDelay = delay;
    }

    boolean takeMemberAdded() {
        boolean added = memberAdded;
        memberAdded = false;
        return added;
    }

    void noteMemberAdded() {
        memberAdded = true;
    }

    boolean storingAssignment() {
        return storingAssignment;
    }

    void setStoringAssignment(boolean storing) {
        storingAssignment = storing;
    }

    @Override
    public String groupId() {
        return groupId;
    }

    @Override
    public GroupType type() {
        return GroupType.CLASSIC;
    }

    @Override
    public ClassicKind kind() {
        return kind;
    }

    @Override
    public String protocolType() {
        return protocolType;
    }

    @Override
    public String stateName() {
        return state.kafkaName();
    }

    @Override
    public boolean isEmpty() {
        return members.isEmpty() && pendingMemberIds.isEmpty() && state == ClassicState.EMPTY;
    }

    @Override
    public Errors acceptCommit(OffsetRequest.Commit commit, Turn<GroupAnswer, GroupFollowUp> turn) {
        boolean anonymous = commit.generation() < 0 && commit.memberId().isEmpty() && commit.instanceId() == null;
        if (commit.generation() < 0 && state == ClassicState.EMPTY) {
            return Errors.NONE;
        }
        if (anonymous) {
            return commit.transactional() ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID;
        }
        Errors identity = identify(commit.memberId(), commit.instanceId());
        if (identity != Errors.NONE) {
            return identity;
        }
        if (!acceptsGeneration(commit.generation())) {
            return Errors.ILLEGAL_GENERATION;
        }
        if (!commit.transactional() && state == ClassicState.COMPLETING_REBALANCE) {
            return Errors.REBALANCE_IN_PROGRESS;
        }
        kind.rebalances().keepAlive(this, commit.memberId(), turn);
        return Errors.NONE;
    }

    @Override
    public Errors acceptFetch(OffsetRequest.Fetch fetch) {
        return Errors.NONE;
    }

    /**
     * In a group with members, only offsets of topics without subscribers can be deleted, and only if the coordinator
     * can read the subscriptions.
     */
    @Override
    public Errors acceptOffsetDelete() {
        return state == ClassicState.EMPTY || protocolType.equals(CONSUMER) ? Errors.NONE : Errors.NON_EMPTY_GROUP;
    }

    @Override
    public Errors acceptDelete() {
        return state == ClassicState.EMPTY ? Errors.NONE : Errors.NON_EMPTY_GROUP;
    }

    @Override
    public boolean mayReadTopic(String topic) {
        if (members.isEmpty()) {
            return false;
        }
        return subscribedTopics().map(topics -> topics.contains(topic)).orElse(true);
    }

    @Override
    public OffsetAge offsetAge(String topic, CommittedOffset offset) {
        if (protocolType.isEmpty() || state == ClassicState.EMPTY) {
            return new OffsetAge(Math.max(offset.commitMs(), stateSinceMs));
        }
        boolean abandoned = state == ClassicState.STABLE && !mayReadTopic(topic);
        return abandoned ? new OffsetAge(offset.commitMs()) : OffsetAge.IN_USE;
    }

    /** Returns the topics that the members subscribe to; empty if the coordinator cannot read the subscriptions. */
    private Optional<Set<String>> subscribedTopics() {
        return protocolType.equals(CONSUMER) ? Subscriptions.topics(members.values(), protocolName) : Optional.empty();
    }

    @Override
    public List<CoordinatorRecord> tombstones() {
        return List.of(ClassicSnapshot.tombstone(groupId));
    }

    @Override
    public String toString() {
        return groupId + ' ' + snapshot.get();
    }
}
