// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.replication.LeaderEffect;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the ISR changes that a shard's leaders propose to the controller, batched into one AlterPartition request. Each
 * leader's state machine gets the result of its proposal, which is an error if the controller is unreachable. The state
 * machines retry by themselves.
 */
final class IsrProposals {

    private static final Logger LOG = LoggerFactory.getLogger(IsrProposals.class);

    /** After this time a proposal fails, and the leader's state machine sends it again. */
    private static final long TIMEOUT_MS = 5_000;

    /**
     * An ISR change that a partition's leader proposes.
     *
     * @param removals for each follower that it removes from the ISR, by node id, the reason to log
     */
    private record Proposal(
            HostedPartition partition,
            LeaderEffect.AlterIsr<LeaderHost.Ticket> wanted,
            Map<Integer, String> removals) {}

    private final Context shard;
    private final ControllerClient controller;
    private final int nodeId;
    private List<Proposal> proposals = new ArrayList<>();

    IsrProposals(Context shard, ControllerClient controller, int nodeId) {
        this.shard = shard;
        this.controller = controller;
        this.nodeId = nodeId;
    }

    void add(HostedPartition partition, LeaderEffect.AlterIsr<LeaderHost.Ticket> wanted, long nowMs) {
        Map<Integer, String> removals = new HashMap<>(0);
        for (int node : partition.image().isr()) {
            if (wanted.inSyncReplicas().stream().noneMatch(it -> it.nodeId() == node)) {
                removals.put(
                        node,
                        partition.leader().describeLag(node, partition.log().logEndOffset(), nowMs));
            }
        }
        proposals.add(new Proposal(partition, wanted, removals));
    }

    /**
     * Sends the ISR changes that were proposed since the last call to the controller.
     *
     * @param leaders gets the result of each change
     * @param brokerEpoch this node's broker epoch
     * @param afterAnswer runs on the shard's thread after all results were delivered
     */
    void flush(LeaderHost leaders, long brokerEpoch, Runnable afterAnswer) {
        if (proposals.isEmpty()) {
            return;
        }
        List<Proposal> sent = proposals;
        proposals = new ArrayList<>();
        ControllerRequest request = new ControllerRequest.AlterPartition(
                nodeId, brokerEpoch, sent.stream().map(IsrProposals::change).toList());
        controller
                .submit(request, TIMEOUT_MS)
                .onComplete(done -> shard.runOnContext(answered -> {
                    if (done.failed()) {
                        LOG.error("the in-sync replicas could not be altered", done.cause());
                    }
                    List<Proposal> accepted = new ArrayList<>();
                    for (int i = 0; i < sent.size(); i++) {
                        Errors error = done.succeeded() ? error(done.result(), i) : Errors.UNKNOWN_SERVER_ERROR;
                        answer(leaders, sent.get(i), error);
                        if (error == Errors.NONE) {
                            accepted.add(sent.get(i));
                        }
                    }
                    warnOfRemovals(accepted);
                    afterAnswer.run();
                }));
    }

    /** Logs the ISR removals with one line per follower, because a follower may leave thousands of ISRs at once. */
    private static void warnOfRemovals(List<Proposal> accepted) {
        Map<Integer, List<Proposal>> byFollower = new TreeMap<>();
        for (Proposal proposal : accepted) {
            proposal.removals.keySet().forEach(node -> byFollower
                    .computeIfAbsent(node, first -> new ArrayList<>())
                    .add(proposal));
        }
        byFollower.forEach((node, left) -> LOG.warn(
                "node {} left the in-sync replicas of {}{}: {}",
                node,
                left.getFirst().partition.log().topicPartition(),
                left.size() == 1 ? "" : " and " + (left.size() - 1) + " more partitions",
                left.getFirst().removals.get(node)));
    }

    private static void answer(LeaderHost leaders, Proposal proposal, Errors error) {
        LeaderEffect.AlterIsr<LeaderHost.Ticket> wanted = proposal.wanted;
        LOG.debug(
                "{}: in-sync replicas {}{} in epoch {}: {}",
                proposal.partition.log().topicPartition(),
                wanted.inSyncReplicas().stream()
                        .map(LeaderEffect.InSyncReplica::nodeId)
                        .toList(),
                wanted.late().isEmpty() ? "" : ", of which " + wanted.late() + " sync late,",
                wanted.leaderEpoch(),
                error == Errors.NONE ? "accepted" : error);
        leaders.step(
                proposal.partition,
                new LeaderEvent.AlterIsrAnswered<>(wanted.leaderEpoch(), wanted.partitionEpoch(), error),
                SteadyClock.nowMs());
    }

    private static Errors error(ControllerReply reply, int index) {
        return switch (reply) {
            case ControllerReply.PartitionsAltered altered -> {
                Errors all = altered.outcome().error();
                yield all == Errors.NONE
                        ? altered.partitions().get(index).outcome().error()
                        : all;
            }
            case ControllerReply.Refused refused -> refused.outcome().error();
            default -> throw new IllegalStateException("a change of in-sync replicas was answered with " + reply);
        };
    }

    private static ControllerRequest.IsrChange change(Proposal proposal) {
        LeaderEffect.AlterIsr<LeaderHost.Ticket> wanted = proposal.wanted;
        return new ControllerRequest.IsrChange(
                proposal.partition.key().topicId(),
                proposal.partition.key().partition(),
                wanted.leaderEpoch(),
                wanted.partitionEpoch(),
                wanted.inSyncReplicas().stream()
                        .map(member -> new ControllerRequest.IsrMember(member.nodeId(), member.brokerEpoch()))
                        .toList(),
                wanted.late(),
                wanted.resigns());
    }
}
