// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.controller.scaling.StoppingNodes;
import io.tailrace.cluster.controller.scaling.VoteMove;
import io.tailrace.cluster.controller.scaling.VotePlanner;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves votes in the metadata log between nodes, one at a time ({@link VotePlanner}). A move that fails
 * is retried at the next tick.
 *
 * <p>Runs on the controller's context.
 */
final class VoteKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(VoteKeeper.class);
    private static final long TIMEOUT_MS = 10_000;

    private final int nodeId;
    private final MetadataLog log;
    private final QuorumChange change;
    private final VotePlanner planner;

    private record Stopping(long sinceNanos, long lastNanos) {}

    /** The times of each node's first and latest request to stop. */
    private final Map<Integer, Stopping> stopping = new HashMap<>();

    private boolean moving;

    VoteKeeper(int nodeId, MetadataLog log, int votersMost) {
        this.nodeId = nodeId;
        this.log = log;
        this.change = new QuorumChange(nodeId, log);
        this.planner = new VotePlanner(votersMost);
    }

    /** Returns the voters of the metadata log. */
    Set<Integer> voters() {
        return log.describe().voters().stream().map(QuorumView.Member::nodeId).collect(Collectors.toSet());
    }

    /** Records whether a node's heartbeat asks to stop. */
    void heard(BrokerHeartbeat node) {
        if (node.wantShutdown()) {
            long nowNanos = System.nanoTime();
            stopping.merge(
                    node.nodeId(),
                    new Stopping(nowNanos, nowNanos),
                    (before, now) -> new Stopping(before.sinceNanos(), nowNanos));
        } else {
            stopping.remove(node.nodeId());
        }
    }

    private Set<Integer> stopping() {
        long beforeNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(StoppingNodes.COPY_AFTER_MS);
        // Forget nodes that no longer repeat their stop request. They have stopped, or have restarted under another
        // controller.
        stopping.values().removeIf(it -> it.lastNanos() - beforeNanos < 0);
        return stopping.entrySet().stream()
                .filter(it -> it.getValue().sinceNanos() - beforeNanos <= 0)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Starts moving a vote from one node to another, if that is needed and no move is running. */
    void tick(Vertx vertx, ClusterImage image) {
        if (moving) {
            return;
        }
        QuorumView quorum = log.describe();
        if (quorum.leaderId() != nodeId) {
            return;
        }
        planner.next(quorum, image, stopping(), SteadyClock.nowMs()).ifPresent(move -> {
            moving = true;
            carryOut(vertx, move)
                    .onFailure(failure -> LOG.info(
                            "node={} keeps its vote in the metadata log for now: {}",
                            move.from(),
                            failure.getMessage()))
                    .onComplete(done -> moving = false);
        });
    }

    private Future<Void> carryOut(Vertx vertx, VoteMove move) {
        LOG.info("node={} loses its vote in the metadata log; {} gets one", move.from(), heir(move));
        Future<Void> given = move.to().isPresent()
                ? change.make(
                        vertx,
                        "the vote of node=" + move.to().getAsInt(),
                        TIMEOUT_MS,
                        (quorum, again) ->
                                QuorumChange.of(vertx, log.setVote(move.to().getAsInt(), true)))
                : Future.succeededFuture();
        return given.compose(any -> move.from() == nodeId
                ? change.handOver(vertx)
                : change.make(
                        vertx,
                        "the vote of node=" + move.from(),
                        TIMEOUT_MS,
                        (quorum, again) -> QuorumChange.of(vertx, log.setVote(move.from(), false))));
    }

    private static String heir(VoteMove move) {
        return move.to().isPresent() ? "node=" + move.to().getAsInt() : "no node";
    }
}
