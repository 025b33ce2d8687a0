// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.group.Group;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.MemberChecks;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.classic.ClassicState;
import io.tailrace.cluster.group.classic.Handover;
import io.tailrace.cluster.group.classic.Roster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Turns live groups from one protocol to the other (KIP-848, online migration).
 *
 * <pre>
 *   classic group, members of type "consumer"
 *     -> consumer group     the first member of the consumer protocol joins; classic members stay, generation becomes epoch
 *   consumer group
 *     -> classic group      the last member of the consumer protocol leaves, dies or is replaced by a classic one; epoch becomes generation
 * </pre>
 *
 * <p>Either way the old kind's records are taken away and the new kind's written in one batch, so that the log holds
 * one group at any time.
 */
final class Migration {

    /** The built-in assignors of Kafka's consumer. Their assignments contain only partitions. */
    private static final Set<String> DEFAULT_ASSIGNORS = Set.of("range", "roundrobin", "sticky", "cooperative-sticky");

    private final ConsumerGroupSettings rules;
    private final TopicCounts topics;
    private final Handover classic;
    private final MemberChecks members;

    Migration(ConsumerGroupSettings rules, TopicCounts topics, Handover classic, MemberChecks members) {
        this.rules = rules;
        this.topics = topics;
        this.classic = classic;
        this.members = members;
    }

    Handover classic() {
        return classic;
    }

    /**
     * Returns the reason why this member cannot join this group, which is not empty and not a consumer group; null if
     * the group can be upgraded.
     */
    @Nullable
    Refusal upgradeRefusal(Group existing, ConsumerGroupHeartbeatRequestData join) {
        if (existing.type() != GroupType.CLASSIC) {
            return members.notFound(existing.groupId(), existing);
        }
        if (!rules.migration().upgrades()) {
            return notUpgradable(existing, "online upgrade is disabled.");
        }
        Roster roster = classic.roster(existing).orElse(null);
        if (roster == null) {
            return notUpgradable(existing, "the group does not use the consumer embedded protocol.");
        }
        if (!readable(roster)) {
            return notUpgradable(existing, "the embedded consumer protocol is malformed.");
        }
        if (roster.members().stream().anyMatch(member -> EmbeddedProtocol.hasUserData(member.assignment()))) {
            return notUpgradable(
                    existing,
                    "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default"
                            + " assignor before re-attempting the upgrade.");
        }
        if (classic.isStoring(existing) || mayUseUserData(existing, roster)) {
            return new Refusal(
                    Errors.COORDINATOR_LOAD_IN_PROGRESS,
                    "Group " + existing.groupId() + " is finishing a rebalance. Try again.");
        }
        boolean grows = roster.members().stream()
                .noneMatch(member -> member.memberId().equals(join.memberId())
                        || (member.instanceId() != null && member.instanceId().equals(join.instanceId())));
        return roster.members().size() + (grows ? 1 : 0) > rules.maxSize() ? members.full() : null;
    }

    /** Returns the error for a classic group that cannot be upgraded, with the same code and message as in Kafka. */
    private static Refusal notUpgradable(Group group, String reason) {
        return new Refusal(
                Errors.GROUP_ID_NOT_FOUND,
                "Cannot upgrade classic group " + group.groupId() + " to consumer group because " + reason);
    }

    /**
     * Returns true if the group uses a custom assignor that has not produced an assignment yet. Until it has, the
     * coordinator cannot tell whether the assignor needs {@code UserData}, which would prevent an upgrade to the
     * consumer protocol.
     */
    private static boolean mayUseUserData(Group group, Roster roster) {
        return !group.stateName().equals(ClassicState.STABLE.kafkaName())
                && roster.members().stream()
                        .allMatch(member -> member.assignment().length == 0
                                && !DEFAULT_ASSIGNORS.contains(
                                        member.protocols().get(0).name()));
    }

    private boolean readable(Roster roster) {
        return roster.members().stream()
                .allMatch(member -> subscription(roster, member).isPresent()
                        && EmbeddedProtocol.assignment(member.assignment(), topics)
                                .isPresent());
    }

    private Optional<EmbeddedProtocol.Subscribed> subscription(Roster roster, Roster.Member member) {
        return EmbeddedProtocol.subscription(member.subscription(roster.protocolName()), topics);
    }

    /** Converts a classic group into a consumer group. {@link #upgradeRefusal} must have returned null. */
    void upgrade(Group group, Turn<GroupAnswer, GroupFollowUp> turn) {
        String groupId = group.groupId();
        Roster roster = classic.roster(group).orElseThrow();
        TreeMap<String, Subscription> subscriptions = new TreeMap<>();
        NavigableSet<String> subscribed = new TreeSet<>();
        for (Roster.Member member : roster.members()) {
            Subscription subscription = subscriptionOf(roster, member);
            subscriptions.put(member.memberId(), subscription);
            subscribed.addAll(subscription.topicNames());
        }
        TreeMap<String, Set<PartitionId>> holdings = holdings(roster);
        classic.release(groupId, turn);
        subscriptions.forEach(
                (memberId, subscription) -> turn.persist(ConsumerRecords.member(groupId, memberId, subscription)));
        turn.persist(ConsumerRecords.epoch(groupId, roster.generation(), topics.hash(subscribed)));
        holdings.forEach(
                (memberId, held) -> turn.persist(ConsumerRecords.target(groupId, memberId, new TreeSet<>(held))));
        turn.persist(ConsumerRecords.targetEpoch(groupId, roster.generation(), turn.nowMs()));
        holdings.forEach((memberId, held) -> turn.persist(
                ConsumerRecords.assignment(groupId, memberId, MemberAssignment.settled(roster.generation(), held))));
        turn.followUp(new ConsumerKind.Changed(groupId));
        roster.members()
                .forEach(member -> turn.setTimer(
                        new ConsumerTimer.Session(groupId, member.memberId()), member.sessionTimeoutMs()));
    }

    private Subscription subscriptionOf(Roster roster, Roster.Member member) {
        EmbeddedProtocol.Subscribed reported = subscription(roster, member).orElseThrow();
        return new Subscription(
                member.instanceId(),
                reported.rackId(),
                member.clientId(),
                member.clientHost(),
                reported.topics(),
                null,
                member.rebalanceTimeoutMs(),
                null,
                new ClassicMetadata(member.sessionTimeoutMs(), member.protocols()));
    }

    /**
     * Returns the partitions that each member of a classic group holds: its assignment, plus the partitions that it
     * reports as owned and that no other member was assigned. The latter occur during a cooperative rebalance, when the
     * former owner may not have revoked a partition yet.
     */
    private TreeMap<String, Set<PartitionId>> holdings(Roster roster) {
        TreeMap<String, Set<PartitionId>> holdings = new TreeMap<>();
        Set<PartitionId> taken = new HashSet<>();
        for (Roster.Member member : roster.members()) {
            Set<PartitionId> held = holdings.computeIfAbsent(member.memberId(), id -> new TreeSet<>());
            EmbeddedProtocol.assignment(member.assignment(), topics).orElseThrow().stream()
                    .filter(taken::add)
                    .forEach(held::add);
        }
        for (Roster.Member member : roster.members()) {
            EmbeddedProtocol.Subscribed reported = subscription(roster, member).orElseThrow();
            Set<PartitionId> held = Objects.requireNonNull(holdings.get(member.memberId()));
            reported.owned().stream()
                    .filter(topics.among(reported.topics()))
                    .filter(taken::add)
                    .forEach(held::add);
        }
        return holdings;
    }

    /** Returns true if the group becomes a classic one when these members leave. */
    boolean downgrades(ConsumerGroup group, Set<String> leaving) {
        return rules.migration().downgrades()
                && group.allClassicWithout(leaving)
                && classic.hasRoomFor(group.size() - leaving.size());
    }

    /**
     * Downgrades a consumer group to a classic group of the members that stay. A rebalance follows, unless no member
     * has left and all had reached their target assignment.
     *
     * <p>Each member keeps the partitions that it currently owns, whereas Kafka gives it its target assignment. With
     * Kafka's rule, if the group were upgraded again before the members had rejoined, a partition could be assigned to
     * one member while another still reads it.
     */
    void downgrade(ConsumerGroup group, Set<String> leaving, Turn<GroupAnswer, GroupFollowUp> turn) {
        boolean rebalance = !leaving.isEmpty()
                || group.members().stream()
                        .anyMatch(member -> !member.assignment().settledIn(group.epoch()));
        List<Roster.Member> staying = new ArrayList<>();
        for (ConsumerMember member : group.members()) {
            ConsumerTimer.cancelAll(group.groupId(), member.memberId(), turn);
            if (!leaving.contains(member.memberId())) {
                staying.add(classicMember(member));
            }
        }
        Roster roster = new Roster(group.epoch(), null, staying);
        group.tombstones().forEach(turn::persist);
        classic.adopt(group.groupId(), roster, rebalance, turn);
        turn.followUp(new ConsumerKind.Changed(group.groupId()));
    }

    private Roster.Member classicMember(ConsumerMember member) {
        Subscription subscription = member.subscription();
        ClassicMetadata traits = Objects.requireNonNull(subscription.classic(), "only classic members stay");
        Set<PartitionId> held = new TreeSet<>(member.assignment().assigned().keySet());
        held.addAll(member.assignment().revoking().keySet());
        return new Roster.Member(
                member.memberId(),
                subscription.instanceId(),
                subscription.clientId(),
                subscription.clientHost(),
                traits.protocols(),
                traits.sessionTimeoutMs(),
                subscription.rebalanceTimeoutMs(),
                EmbeddedProtocol.assignment(held, traits.protocols().get(0).metadata(), topics));
    }
}
