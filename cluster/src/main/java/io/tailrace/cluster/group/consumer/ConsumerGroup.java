// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.JournaledCell;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.group.ModernGroup;
import io.tailrace.cluster.group.OffsetRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.jspecify.annotations.Nullable;

/** The replicated state of one consumer group, with the indexes that heartbeats need. */
final class ConsumerGroup extends ModernGroup<ConsumerMember, NavigableSet<PartitionId>> {

    private final ConsumerKind kind;
    private final JournaledCell<Boolean> hasPartitionMetadata;
    private final JournaledMap<String, ResolvedRegex> regexes;
    private final JournaledMap<PartitionId, String> holders;

    private final CheckedTopics checkedTopics = new CheckedTopics();
    /** The deadlines for classic members to rejoin. Not replicated. */
    private final Map<String, Long> joinDeadlinesMs = new HashMap<>();
    /** The expected time of each member's next heartbeat, for the consumer protocol. Not replicated. */
    private final Map<String, Long> nextReportsMs = new HashMap<>();

    ConsumerGroup(String groupId, ConsumerKind kind, UndoJournal journal) {
        super(groupId, kind, journal, Collections.emptyNavigableSet());
        this.kind = kind;
        this.hasPartitionMetadata = new JournaledCell<>(journal, false);
        this.regexes = new JournaledMap<>(journal);
        this.holders = new JournaledMap<>(journal);
    }

    // The setters below may be called only while a log record is applied.

    void setHasPartitionMetadata(boolean has) {
        hasPartitionMetadata.set(has);
    }

    void setSubscription(String memberId, Subscription subscription) {
        ConsumerMember before = member(memberId);
        put(new ConsumerMember(
                memberId, subscription, before == null ? MemberAssignment.NOTHING : before.assignment()));
    }

    void setAssignment(String memberId, MemberAssignment assignment) {
        ConsumerMember before = member(memberId);
        if (before != null) {
            release(before);
        }
        put(new ConsumerMember(memberId, before == null ? Subscription.NONE : before.subscription(), assignment));
        assignment.assigned().keySet().forEach(partition -> holders.put(partition, memberId));
        assignment.revoking().keySet().forEach(partition -> holders.put(partition, memberId));
    }

    void removeAssignment(String memberId) {
        ConsumerMember before = member(memberId);
        if (before != null) {
            release(before);
            put(before.with(MemberAssignment.NOTHING));
        }
    }

    void removeMember(String memberId) {
        ConsumerMember removed = remove(memberId);
        if (removed != null) {
            release(removed);
            joinDeadlinesMs.remove(memberId);
            nextReportsMs.remove(memberId);
        }
    }

    private void release(ConsumerMember member) {
        member.assignment().assigned().keySet().forEach(partition -> release(partition, member.memberId()));
        member.assignment().revoking().keySet().forEach(partition -> release(partition, member.memberId()));
    }

    private void release(PartitionId partition, String memberId) {
        if (memberId.equals(holders.get(partition))) {
            holders.remove(partition);
        }
    }

    void setRegex(String regex, @Nullable ResolvedRegex resolved) {
        if (resolved == null) {
            regexes.remove(regex);
        } else {
            regexes.put(regex, resolved);
        }
    }

    boolean hasPartitionMetadata() {
        return hasPartitionMetadata.get();
    }

    CheckedTopics checkedTopics() {
        return checkedTopics;
    }

    /** Returns the member's deadline to rejoin. Sets it to {@code otherwiseMs} if there is none yet. */
    long joinDeadlineMs(String memberId, long otherwiseMs) {
        return joinDeadlinesMs.computeIfAbsent(memberId, id -> otherwiseMs);
    }

    void forgetJoinDeadline(String memberId) {
        joinDeadlinesMs.remove(memberId);
    }

    void expectReport(String memberId, long atMs) {
        nextReportsMs.put(memberId, atMs);
    }

    /** Returns when the member's next heartbeat is expected; {@link Long#MAX_VALUE} if that is not known. */
    long nextReportMs(String memberId) {
        return nextReportsMs.getOrDefault(memberId, Long.MAX_VALUE);
    }

    /** Returns true if at least one member stays, and all that stay use the classic protocol. */
    boolean allClassicWithout(Set<String> leaving) {
        List<ConsumerMember> staying = anyOrder().stream()
                .filter(member -> !leaving.contains(member.memberId()))
                .toList();
        return !staying.isEmpty()
                && staying.stream().allMatch(member -> member.subscription().usesClassic());
    }

    /** Returns true if all classic members support one of these protocols. */
    boolean sharesProtocol(List<String> names) {
        List<ClassicMetadata> classic = anyOrder().stream()
                .flatMap(member -> Stream.ofNullable(member.subscription().classic()))
                .toList();
        return names.stream().anyMatch(name -> classic.stream().allMatch(traits -> traits.protocols().stream()
                .anyMatch(protocol -> protocol.name().equals(name))));
    }

    boolean heldByOthers(PartitionId partition, String memberId) {
        String holder = holders.get(partition);
        return holder != null && !holder.equals(memberId);
    }

    Map<String, ResolvedRegex> regexes() {
        return regexes.asMap();
    }

    /** Returns the patterns that members subscribe to. */
    NavigableSet<String> subscribedRegexes() {
        NavigableSet<String> subscribed = new TreeSet<>();
        for (ConsumerMember member : anyOrder()) {
            String regex = member.subscription().topicRegex();
            if (regex != null && !regex.isEmpty()) {
                subscribed.add(regex);
            }
        }
        return subscribed;
    }

    /** Returns the topics of a subscription. An unresolved pattern adds none. */
    NavigableSet<String> topicsOf(Subscription subscription) {
        ResolvedRegex resolved = subscription.topicRegex() == null ? null : regexes.get(subscription.topicRegex());
        if (resolved == null) {
            return subscription.topicNames();
        }
        NavigableSet<String> topics = new TreeSet<>(subscription.topicNames());
        topics.addAll(resolved.topics());
        return topics;
    }

    NavigableSet<String> subscribedTopics() {
        NavigableSet<String> topics = new TreeSet<>();
        anyOrder().forEach(member -> topics.addAll(member.subscription().topicNames()));
        subscribedRegexes().forEach(regex -> {
            ResolvedRegex resolved = regexes.get(regex);
            if (resolved != null) {
                topics.addAll(resolved.topics());
            }
        });
        return topics;
    }

    /**
     * Returns the server-side assignor that most members ask for, or the default if none asks for one. A tie goes to
     * the alphabetically first name.
     */
    Assignor assignor() {
        Map<String, Integer> votes = new TreeMap<>();
        for (ConsumerMember member : anyOrder()) {
            String vote = member.subscription().serverAssignor();
            if (vote != null) {
                votes.merge(vote, 1, Integer::sum);
            }
        }
        String elected = "";
        int maxVotes = 0;
        for (Map.Entry<String, Integer> candidate : votes.entrySet()) {
            if (candidate.getValue() > maxVotes) {
                maxVotes = candidate.getValue();
                elected = candidate.getKey();
            }
        }
        return Assignors.find(elected).orElse(Assignors.DEFAULT);
    }

    @Override
    public GroupType type() {
        return GroupType.CONSUMER;
    }

    @Override
    protected boolean ownsSince(ConsumerMember member, OffsetRequest.Offset offset, int memberEpoch) {
        MemberAssignment assignment = member.assignment();
        return kind.topics()
                .partition(offset.partition(), offset.topicId())
                .map(partition -> assignment.assigned().containsKey(partition)
                        ? assignment.assigned().get(partition)
                        : assignment.revoking().get(partition))
                .filter(since -> since <= memberEpoch)
                .isPresent();
    }

    @Override
    public boolean mayReadTopic(String topic) {
        return anyOrder().stream()
                .anyMatch(member -> topicsOf(member.subscription()).contains(topic));
    }

    @Override
    public List<CoordinatorRecord> tombstones() {
        List<CoordinatorRecord> tombstones = new ArrayList<>();
        members().forEach(member -> tombstones.addAll(ConsumerRecords.memberGone(groupId(), member.memberId())));
        tombstones.add(ConsumerRecords.targetEpochGone(groupId()));
        new TreeSet<>(regexes.keys()).forEach(regex -> tombstones.add(ConsumerRecords.regexGone(groupId(), regex)));
        if (hasPartitionMetadata()) {
            tombstones.add(ConsumerRecords.partitionMetadataGone(groupId()));
        }
        tombstones.add(ConsumerRecords.groupGone(groupId()));
        return tombstones;
    }

    @Override
    public String toString() {
        return super.toString() + " regexes=" + new TreeMap<>(regexes.asMap()) + " holders="
                + new TreeMap<>(holders.asMap());
    }
}
