// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.scaling.HotLeaders;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.controller.scaling.StoppingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.HeartbeatTaken;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.Demotion;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerFencingChanged;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerLeaving;
import io.tailrace.cluster.metadata.Outcome;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * Fences, unfences and shuts down nodes, based on their heartbeats.
 *
 * <pre>
 * node is    | silent for a session | heartbeat            | wants to be fenced | wants to shut down
 * fenced     | its leaders move     | caught up: unfenced  | -                  | may stop
 * active     | fenced               | -                    | fenced             | leaving: it hands over; may stop at once if all nodes stop
 * leaving    | fenced               | -                    | fenced             | fenced, and may stop, when all others have seen the move
 * </pre>
 *
 * An active node that wants to shut down stays active while a partition needs it ({@link StoppingNodes}).
 *
 * The controller's own node never times out, because the check runs on that node.
 */
final class NodeHeartbeats {

    /** A node that waits for permission to stop asks again within this time, unless it was killed. */
    private static final long ASKS_AGAIN_MS = 1_000;

    private final ControllerConfig config;
    private final Sessions sessions;
    private final NodeMoves moves;
    private final StoppingNodes stopping;
    private final Demotions demotions;
    private final HotLeaders hotLeaders;
    private final Handovers handovers;
    private long rebalancedMs = Long.MIN_VALUE;

    NodeHeartbeats(
            ControllerConfig config,
            Sessions sessions,
            NodeMoves moves,
            StoppingNodes stopping,
            Demotions demotions,
            HotLeaders hotLeaders,
            Handovers handovers) {
        this.handovers = handovers;
        this.config = config;
        this.sessions = sessions;
        this.moves = moves;
        this.stopping = stopping;
        this.demotions = demotions;
        this.hotLeaders = hotLeaders;
    }

    ControllerReply decide(BrokerHeartbeat request, long nowMs, Draft draft) {
        if (!draft.image().brokers().containsKey(request.nodeId())) {
            Outcome gone = Outcome.refused(
                    Errors.BROKER_ID_NOT_REGISTERED, "Node " + request.nodeId() + " was taken out of the cluster.");
            return new HeartbeatTaken(gone, false, true, false);
        }
        Optional<Outcome> stale = BrokerChanges.staleness(request.nodeId(), request.brokerEpoch(), draft.image());
        if (stale.isPresent()) {
            return new HeartbeatTaken(stale.get(), false, true, false);
        }
        sessions.heard(request.nodeId(), request.imageVersion(), nowMs);
        BrokerImage broker = BrokerChanges.registered(request.nodeId(), draft.image());
        boolean caughtUp = request.imageVersion() >= broker.epoch();
        boolean shouldShutDown = false;
        if (!request.wantShutdown()) {
            stopping.forget(request.nodeId());
        }
        if (request.wantShutdown()) {
            shouldShutDown = broker.fenced() || leave(broker, nowMs, draft);
        } else if (request.wantFence()) {
            if (!broker.fenced()) {
                fence(broker, draft);
            }
        } else if (broker.fenced() && caughtUp && !isHalfConnected(request, nowMs)) {
            unfence(broker, draft);
        }
        boolean fenced =
                BrokerChanges.registered(request.nodeId(), draft.image()).fenced();
        return new HeartbeatTaken(Outcome.ok(), caughtUp, fenced, shouldShutDown);
    }

    /**
     * Returns true if a node's heartbeats arrive, but it cannot reach most voters or gets no messages from the
     * controller. It would be fenced again within seconds.
     */
    private boolean isHalfConnected(BrokerHeartbeat request, long nowMs) {
        return request.health().isPresent()
                && (request.health().get().isUnanswered()
                        || sessions.isMissed(request.nodeId(), nowMs)
                        || demotions.isUnreachable(config.nodeId(), request.nodeId()));
    }

    /** Advances a node's controlled shutdown. Returns true if it may stop now. */
    private boolean leave(BrokerImage broker, long nowMs, Draft draft) {
        stopping.asked(broker.id(), nowMs);
        if (stopping.areAllStopping(draft.image())) {
            // No replica could take over, so the node keeps its partitions. Nothing is written, because the metadata
            // log is about to lose its majority. The controller's node goes last, so that the others get a response.
            stopping.release(broker.id());
            return broker.id() != config.nodeId()
                    || draft.image().brokers().values().stream()
                            .noneMatch(it -> stopping.isWaiting(it) && sessions.awayMs(it.id(), nowMs) < ASKS_AGAIN_MS);
        }
        if (!broker.leaving() && stopping.hasToWait(broker.id(), nowMs, draft)) {
            return false;
        }
        if (!broker.leaving()) {
            mustFit(draft.emit(new BrokerLeaving(broker.id(), broker.epoch())));
            moves.leaving(broker.id(), draft);
        }
        handovers.expire(nowMs, draft);
        if (handovers.awaits(broker.id(), draft.image())) {
            return false;
        }
        long version = sessions.leavingVersion(broker.id(), draft.image().version());
        boolean seen = draft.image().brokers().values().stream()
                .filter(it -> !it.fenced() && it.id() != broker.id() && it.id() != config.nodeId())
                .allMatch(it -> sessions.hasApplied(it.id(), version));
        if (broker.leaving() && seen) {
            fence(broker, draft);
            return true;
        }
        return false;
    }

    void fence(BrokerImage broker, Draft draft) {
        moves.departed(broker.id(), false, draft);
        mustFit(draft.emit(new BrokerFencingChanged(broker.id(), broker.epoch(), true)));
    }

    void unfence(BrokerImage broker, Draft draft) {
        mustFit(draft.emit(new BrokerFencingChanged(broker.id(), broker.epoch(), false)));
        moves.arrived(broker.id(), draft);
        sessions.unfenced(broker.id(), draft.image().version());
    }

    /** Fences the nodes whose session has expired. At the configured interval, it also rebalances partition leaders. */
    void tick(long nowMs, Draft draft) {
        for (int node : sessions.expiredNodes(nowMs)) {
            BrokerImage broker = draft.image().brokers().get(node);
            if (broker == null) {
                sessions.forget(node);
            } else if (!broker.fenced() && node != config.nodeId()) {
                sessions.expire(node);
                fence(broker, draft);
            } else if (broker.fenced() && sessions.expire(node)) {
                // A node that restarts after a clean shutdown may still be the leader of partitions while it is fenced.
                // If its session expires in that state, move those leaderships to other nodes.
                moves.departed(node, false, draft);
            }
        }
        if (rebalancedMs == Long.MIN_VALUE) {
            rebalancedMs = nowMs;
        }
        if (config.liveness().rebalance()
                && nowMs - rebalancedMs >= config.liveness().rebalanceIntervalMs()) {
            rebalancedMs = nowMs;
            moves.rebalance(draft);
            ClusterImage image = draft.image();
            if (!ScalingNodes.arePaused(image)) {
                hotLeaders.balance(
                        image.brokers().values().stream()
                                .filter(it -> it.active()
                                        && Demotion.of(it.id(), image).isEmpty()
                                        && ScalingNodes.isStaying(it.id(), image)
                                        && !stopping.nodes().contains(it.id()))
                                .map(BrokerImage::id)
                                .toList(),
                        nowMs,
                        draft);
            }
        }
    }

    private static void mustFit(Outcome outcome) {
        if (!outcome.isOk()) {
            throw new IllegalStateException("a small record was rejected: " + outcome);
        }
    }
}
