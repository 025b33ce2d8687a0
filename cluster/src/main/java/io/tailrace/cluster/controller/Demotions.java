// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.controller.scaling.StoppingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.Demotion;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.NodeHealth;
import io.tailrace.protocol.health.SlowDisks;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Decides which node gets a {@link Demotion}, from the health that the nodes report.
 *
 * <ul>
 *   <li>A node whose disk has been far slower than every other node's for {@link #PERIOD_MS} is demoted. Nodes that are
 *       equally overloaded are not.
 *   <li>Of two active nodes that cannot reach each other, one is demoted at once: the one with more broken links, or
 *       else the higher id.
 * </ul>
 *
 * <p>The node's roles move only after it has seen its demotion, and so acknowledges only committed records.
 * Its leaderships move by {@link Handovers}.
 *
 * <p>One node is demoted at a time. Its demotion ends when it has been healthy for {@link #PERIOD_MS}, when it is
 * fenced, or while another node waits to stop and so needs its replicas.
 */
final class Demotions {

    static final long PERIOD_MS = 10_000;

    /** A demoted node's latency counts this many times, so that a disk near the limit does not come and go. */
    private static final int HYSTERESIS = 2;

    private static final int NO_NODE = -1;

    private final boolean isEnabled;
    private final Sessions sessions;
    private final NodeMoves moves;
    private final StoppingNodes stopping;
    private final Map<Integer, NodeHealth> reports = new HashMap<>();

    /** The node that has been slow, or has been healthy although demoted, at each check since {@link #sinceMs}. */
    private int candidate = NO_NODE;

    private long sinceMs;

    /** A version of the metadata that has the current demotion. */
    private long demotedVersion;

    Demotions(boolean isEnabled, Sessions sessions, NodeMoves moves, StoppingNodes stopping) {
        this.isEnabled = isEnabled;
        this.sessions = sessions;
        this.moves = moves;
        this.stopping = stopping;
    }

    /** Called when this node becomes the controller. */
    void begin(ClusterImage image) {
        demotedVersion = image.version();
        reports.clear();
        candidate = NO_NODE;
    }

    void heard(int node, NodeHealth health) {
        reports.put(node, health);
    }

    /** Returns true if the last report of node {@code from} says that it cannot reach node {@code to}. */
    boolean isUnreachable(int from, int to) {
        NodeHealth health = reports.get(from);
        return health != null && health.unreachable().contains(to);
    }

    /** Returns the demoted node, if there is one. */
    static Optional<Integer> demoted(ClusterImage image) {
        return image.brokers().keySet().stream()
                .filter(it -> Demotion.of(it, image).isPresent())
                .findFirst();
    }

    /** @param isSupported false while a node runs a release that knows no demotions */
    void tick(boolean isSupported, long nowMs, Draft draft) {
        ClusterImage image = draft.image();
        reports.keySet().retainAll(image.brokers().keySet());
        List<Integer> nodes = image.brokers().values().stream()
                .filter(it -> it.active() && !ScalingNodes.isStateless(it.id(), image))
                .map(BrokerImage::id)
                .toList();
        boolean isAllowed = isEnabled && isSupported && nodes.stream().noneMatch(stopping.nodes()::contains);
        Optional<Integer> demoted = demoted(image);
        if (demoted.isEmpty()) {
            if (isAllowed) {
                findSickNode(nodes, nowMs, draft);
            }
            return;
        }
        int node = demoted.get();
        boolean isHealthy = reports.containsKey(node)
                && !isSlow(node, nodes, HYSTERESIS)
                && nodes.stream().noneMatch(it -> isUnreachable(node, it));
        if (!isAllowed || !nodes.contains(node) || hasLasted(isHealthy ? node : NO_NODE, nowMs)) {
            // Count the period as elapsed, so that a node that returns with a slow disk is demoted again at once.
            candidate = node;
            sinceMs = nowMs - PERIOD_MS;
            draft.emitEach(List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(), List.of(Demotion.KEY))));
        } else if (sessions.hasApplied(node, demotedVersion)) {
            List<Integer> cutOff = nodes.stream()
                    .filter(it -> isUnreachable(node, it) && isUnreachable(it, node))
                    .toList();
            moves.demote(node, cutOff, draft); // at each check, because new topics and elections may give it roles
        }
    }

    private void findSickNode(List<Integer> nodes, long nowMs, Draft draft) {
        Optional<Integer> cutOff = nodes.stream()
                .filter(it -> brokenLinks(it, nodes) > 0)
                .max(Comparator.<Integer>comparingLong(it -> brokenLinks(it, nodes))
                        .thenComparing(Comparator.naturalOrder()));
        // The time counts while a node is fenced too. A very slow disk seems to hang now and then, and would otherwise
        // return to the ISRs each time.
        int slow = Stream.concat(nodes.stream(), reports.keySet().stream().sorted())
                .filter(it -> isSlow(it, nodes, 1))
                .findFirst()
                .orElse(NO_NODE);
        if (cutOff.isPresent()) {
            demote(cutOff.get(), Demotion.BROKEN_LINK, draft);
        } else if (hasLasted(slow, nowMs) && nodes.contains(slow)) {
            demote(slow, Demotion.SLOW_DISK, draft);
        }
    }

    /** Both ends must report a link. A node that has just died is unreachable too, but reports nothing. */
    private long brokenLinks(int node, List<Integer> nodes) {
        NodeHealth health = reports.get(node);
        return health == null
                ? 0
                : health.unreachable().stream()
                        .filter(it -> nodes.contains(it) && isUnreachable(it, node))
                        .count();
    }

    private boolean isSlow(int node, List<Integer> nodes, int weight) {
        NodeHealth health = reports.get(node);
        LongStream othersMs = nodes.stream()
                .filter(it -> it != node)
                .map(reports::get)
                .filter(Objects::nonNull)
                .mapToLong(NodeHealth::diskMs);
        return health != null && nodes.size() >= 2 && SlowDisks.isSlow(weight * health.diskMs(), othersMs);
    }

    /** Returns true if each check for {@link #PERIOD_MS} has named this node. */
    private boolean hasLasted(int node, long nowMs) {
        if (node != candidate) {
            candidate = node;
            sinceMs = nowMs;
        }
        return node != NO_NODE && nowMs - sinceMs >= PERIOD_MS;
    }

    private void demote(int node, Demotion reason, Draft draft) {
        candidate = NO_NODE;
        draft.emitEach(
                List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(Demotion.KEY, reason.value()), List.of())));
        demotedVersion = draft.image().version();
    }
}
