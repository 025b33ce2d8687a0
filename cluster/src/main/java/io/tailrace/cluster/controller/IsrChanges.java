// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.AlteredPartition;
import io.tailrace.cluster.metadata.ControllerReply.PartitionsAltered;
import io.tailrace.cluster.metadata.ControllerRequest.AlterPartition;
import io.tailrace.cluster.metadata.ControllerRequest.FailedReplica;
import io.tailrace.cluster.metadata.ControllerRequest.IsrChange;
import io.tailrace.cluster.metadata.ControllerRequest.IsrMember;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles AlterPartition requests, in which a leader changes its partition's ISR by compare-and-set.
 *
 * <p>The broker epochs in the request (KIP-903) keep out a replica that has restarted since its last fetch, as it may
 * have lost records.
 *
 * <p>Rejecting a new member raises the partition epoch. This fences delayed copies of the request, so the leader can stop
 * waiting for that replica, which may never return.
 *
 * <p>A leader that is alone in the ISR and lacks records yields by naming only its successor. The successor joins and
 * the leader leaves in one decision, so no election can leave a leader that lacks records in the ISR.
 */
final class IsrChanges {

    private final ElectionConfig electionConfig;
    private final ReplicaFailures failures;
    private final Handovers handovers;

    IsrChanges(ElectionConfig electionConfig, ReplicaFailures failures, Handovers handovers) {
        this.handovers = handovers;
        this.electionConfig = electionConfig;
        this.failures = failures;
    }

    ControllerReply decide(AlterPartition request, Draft draft) {
        Optional<Outcome> stale = BrokerChanges.staleness(request.nodeId(), request.brokerEpoch(), draft.image());
        if (stale.isPresent()) {
            return new PartitionsAltered(stale.get(), List.of());
        }
        List<AlteredPartition> altered = new ArrayList<>(request.changes().size());
        for (IsrChange change : request.changes()) {
            Outcome outcome = namesSuccessor(request.nodeId(), change, draft.image())
                    ? yieldToSuccessor(request, change, draft)
                    : decide(request.nodeId(), change, draft);
            altered.add(
                    new AlteredPartition(change.topicId(), change.partition(), outcome, find(change, draft.image())));
        }
        return new PartitionsAltered(Outcome.ok(), altered);
    }

    private static Optional<PartitionImage> find(IsrChange change, ClusterImage image) {
        return image.topic(change.topicId())
                .map(TopicImage::partitions)
                .filter(all -> change.partition() >= 0 && change.partition() < all.size())
                .map(all -> all.get(change.partition()));
    }

    private static boolean namesSuccessor(int leader, IsrChange change, ClusterImage image) {
        return change.isr().size() == 1
                && change.isr().getFirst().nodeId() != leader
                && find(change, image)
                        .filter(it -> it.isr().equals(List.of(leader)))
                        .isPresent();
    }

    private Outcome yieldToSuccessor(AlterPartition request, IsrChange change, Draft draft) {
        IsrChange expansion = new IsrChange(
                change.topicId(),
                change.partition(),
                change.leaderEpoch(),
                change.partitionEpoch(),
                List.of(
                        new IsrMember(request.nodeId(), request.brokerEpoch()),
                        change.isr().getFirst()),
                change.late());
        boolean wasInDoubt = find(change, draft.image()).orElseThrow().isInDoubt();
        Outcome outcome = decide(request.nodeId(), expansion, draft);
        PartitionImage joined = find(change, draft.image()).orElseThrow();
        if (wasInDoubt && outcome.isOk() && !joined.isr().containsAll(joined.replicas())) {
            // The successor was not eligible. If its log has diverged from a third one, that may have committed
            // records.
            outcome = draft.emit(new PartitionChanged(
                    change.topicId(), joined.withUnclean(true).after(joined)));
        }
        return outcome.isOk() || outcome.error() == Errors.NEW_LEADER_ELECTED
                ? failures.decide(
                        request.nodeId(), new FailedReplica(change.topicId(), change.partition(), true), draft)
                : outcome;
    }

    private Outcome decide(int leader, IsrChange change, Draft draft) {
        ClusterImage image = draft.image();
        Optional<TopicImage> topic = image.topic(change.topicId());
        if (topic.isEmpty()) {
            return Outcome.refused(Errors.UNKNOWN_TOPIC_ID, "There is no topic with id " + change.topicId() + ".");
        }
        Optional<PartitionImage> found = find(change, image);
        if (found.isEmpty()) {
            return Outcome.refused(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    "Topic '" + topic.get().name() + "' has no partition " + change.partition() + ".");
        }
        PartitionImage before = found.get();
        if (change.resigns()) {
            return epochDefect(leader, change, before)
                    .orElseGet(() -> draft.emit(handovers.complete(topic.get(), before, image)));
        }
        Optional<Outcome> defect = epochDefect(leader, change, before).or(() -> isrDefect(change, before, image));
        if (defect.isPresent()) {
            if (defect.get().error() == Errors.INELIGIBLE_REPLICA && addsIneligible(change, before, image)) {
                draft.emitEach(List.of(new PartitionChanged(topic.get().id(), before.after(before))));
            }
            return defect.get();
        }
        List<Integer> wanted = change.isr().stream().map(IsrMember::nodeId).toList();
        List<Integer> late = before.replicas().stream()
                .filter(it -> (wanted.contains(it) ? change.late() : before.late()).contains(it))
                .sorted()
                .toList();
        if (late.containsAll(wanted) && !before.late().containsAll(late)) {
            return Outcome.refused(Errors.INVALID_REQUEST, "Not all of the ISR " + wanted + " may sync late.");
        }
        PartitionImage after =
                Leadership.next(before.withLate(late), wanted, Set.of(), electionConfig.of(topic.get(), image));
        if (wanted.equals(before.isr())
                && before.late().isEmpty()
                && !after.elr().isEmpty()) {
            // The leader is about to commit, even if min.insync.replicas has been raised since it asked.
            after = after.withElr(List.of(), List.of());
        }
        if (after.equals(before)) {
            return Outcome.ok();
        }
        PartitionImage written = after.after(before);
        Outcome outcome = draft.emit(new PartitionChanged(topic.get().id(), written));
        return outcome.isOk() && written.leaderEpoch() != before.leaderEpoch()
                ? Outcome.refused(Errors.NEW_LEADER_ELECTED, "The ISR change completed a reassignment.")
                : outcome;
    }

    private static Optional<Outcome> epochDefect(int leader, IsrChange change, PartitionImage now) {
        if (change.leaderEpoch() > now.leaderEpoch() || change.partitionEpoch() > now.partitionEpoch()) {
            return refused(Errors.NOT_CONTROLLER, "The leader knows of a newer partition than this controller.");
        }
        if (change.leaderEpoch() < now.leaderEpoch()) {
            return refused(Errors.FENCED_LEADER_EPOCH, "The partition is at leader epoch " + now.leaderEpoch() + ".");
        }
        if (leader != now.leader()) {
            return refused(Errors.INVALID_REQUEST, "Node " + now.leader() + " leads, not node " + leader + ".");
        }
        if (change.partitionEpoch() < now.partitionEpoch()) {
            return refused(
                    Errors.INVALID_UPDATE_VERSION, "The partition is at partition epoch " + now.partitionEpoch() + ".");
        }
        return Optional.empty();
    }

    private static Optional<Outcome> isrDefect(IsrChange change, PartitionImage now, ClusterImage image) {
        List<Integer> wanted = change.isr().stream().map(IsrMember::nodeId).toList();
        if (new HashSet<>(wanted).size() != wanted.size()
                || !now.replicas().containsAll(wanted)
                || !wanted.contains(now.leader())) {
            return refused(
                    Errors.INVALID_REQUEST,
                    "The ISR " + wanted + " is not a set of the replicas " + now.replicas() + " with leader "
                            + now.leader() + ".");
        }
        for (IsrMember member : change.isr()) {
            boolean isHandingOver = now.handingOver() && member.nodeId() == now.leader();
            if (!isHandingOver && !isEligible(member, image)) {
                return refused(
                        Errors.INELIGIBLE_REPLICA,
                        "Node " + member.nodeId() + " with broker epoch " + member.brokerEpoch()
                                + " is fenced, shutting down, unregistered or has restarted.");
            }
        }
        return Optional.empty();
    }

    private static boolean addsIneligible(IsrChange change, PartitionImage now, ClusterImage image) {
        return change.isr().stream().anyMatch(it -> !now.isr().contains(it.nodeId()) && !isEligible(it, image));
    }

    private static boolean isEligible(IsrMember member, ClusterImage image) {
        BrokerImage broker = image.brokers().get(member.nodeId());
        return broker != null
                && broker.active()
                && (member.brokerEpoch() < 0 || member.brokerEpoch() == broker.epoch());
    }

    private static Optional<Outcome> refused(Errors error, String message) {
        return Optional.of(Outcome.refused(error, message));
    }
}
