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
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which node gets a {@link Demotion}, from the health that the nodes report.
 *
 * <ul>
 *   <li>A node whose disk has been far slower than most others for {@link #PERIOD_MS} is demoted, unless it
 *       moves far more bytes than they do. That load would follow its leaderships. The period doubles with each recovery
 *       from such a demotion, until there has been none for an hour.
 *   <li>Of two active nodes that cannot reach each other, one is demoted at once: the one with more broken links, or
 *       else the higher id.
 * </ul>
 *
 * <p>The node's roles move only after it has seen its demotion, and so acknowledges only committed records.
 * Its leaderships move by {@link Handovers}.
 *
 * <p>Only a minority is demoted, or one node of two. A demotion ends when the node has been healthy for {@link #PERIOD_MS}, when it is
 * fenced, or while another node waits to stop and so needs its replicas.
 */
final class Demotions {

    static final long PERIOD_MS = 10_000;

    /** A demoted node's latency counts this many times, so that a disk near the limit does not come and go. */
    private static final int HYSTERESIS = 2;

    private static final long MAX_SLOW_PERIOD_MS = 32 * PERIOD_MS;
    private static final long BACKOFF_MEMORY_MS = 3_600_000;

    /** Less traffic than this explains no slow disk. */
    private static final long MIN_BUSY_BYTES_PER_SECOND = 4 << 20;

    /** A busy disk moves this many times the bytes of a typical other one. */
    private static final int BUSY_FACTOR = 2;

    private final boolean isEnabled;
    private final Sessions sessions;
    private final NodeMoves moves;
    private final StoppingNodes stopping;
    private final Map<Integer, NodeHealth> reports = new HashMap<>();

    private final Map<Integer, Long> slowSinceMs = new HashMap<>();

    /** The time since which each demoted node has been healthy. */
    private final Map<Integer, Long> healthySinceMs = new HashMap<>();

    private long slowPeriodMs = PERIOD_MS;
    private long recoveredMs;

    /** A version of the metadata that has the current demotions. */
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
        slowSinceMs.clear();
        healthySinceMs.clear();
    }

    void heard(int node, NodeHealth health) {
        reports.put(node, health);
    }

    /** Returns true if the last report of node {@code from} says that it cannot reach node {@code to}. */
    boolean isUnreachable(int from, int to) {
        NodeHealth health = reports.get(from);
        return health != null && health.unreachable().contains(to);
    }

    /** Returns the demoted nodes. */
    static List<Integer> demoted(ClusterImage image) {
        return image.brokers().keySet().stream()
                .filter(it -> Demotion.of(it, image).isPresent())
                .toList();
    }

    void tick(long nowMs, Draft draft) {
        ClusterImage image = draft.image();
        reports.keySet().retainAll(image.brokers().keySet());
        List<Integer> nodes = image.brokers().values().stream()
                .filter(it -> it.active() && !ScalingNodes.isStateless(it.id(), image))
                .map(BrokerImage::id)
                .toList();
        boolean isAllowed = isEnabled && nodes.stream().noneMatch(stopping.nodes()::contains);
        List<Integer> demoted = demoted(image);
        // The time counts while a node is fenced too. A very slow disk seems to hang now and then, and would otherwise
        // return to the ISRs each time.
        track(slowSinceMs, it -> isSlow(it, nodes, 1) && !isBusy(it, nodes), nowMs);
        track(healthySinceMs, it -> demoted.contains(it) && isHealthy(it, nodes), nowMs);
        if (nowMs - recoveredMs >= BACKOFF_MEMORY_MS) {
            slowPeriodMs = PERIOD_MS;
        }
        for (int node : demoted) {
            if (!isAllowed || !nodes.contains(node)) {
                slowSinceMs.replace(node, nowMs - slowPeriodMs); // an earlier controller may have counted the period
                restore(node, draft);
            } else if (nowMs - healthySinceMs.getOrDefault(node, nowMs) >= PERIOD_MS) {
                if (Demotion.of(node, image).orElseThrow() == Demotion.SLOW_DISK) {
                    slowPeriodMs = Math.min(MAX_SLOW_PERIOD_MS, 2 * slowPeriodMs);
                    recoveredMs = nowMs;
                }
                restore(node, draft);
            } else if (sessions.hasApplied(node, demotedVersion)) {
                List<Integer> cutOff = nodes.stream()
                        .filter(it -> isUnreachable(node, it) && isUnreachable(it, node))
                        .toList();
                moves.demote(node, cutOff, draft); // at each check, because new topics and elections may give it roles
            }
        }
        if (isAllowed && demoted.size() < Math.max(1, (nodes.size() - 1) / 2)) {
            findSickNode(nodes.stream().filter(it -> !demoted.contains(it)).toList(), nowMs, draft);
        }
    }

    /** Keeps the time since which each node has met a condition at every check. */
    private void track(Map<Integer, Long> sinceMs, Predicate<Integer> condition, long nowMs) {
        List<Integer> meeting = reports.keySet().stream().filter(condition).toList();
        sinceMs.keySet().retainAll(meeting);
        meeting.forEach(it -> sinceMs.putIfAbsent(it, nowMs));
    }

    private void findSickNode(List<Integer> nodes, long nowMs, Draft draft) {
        Optional<Integer> cutOff = nodes.stream()
                .filter(it -> brokenLinks(it, nodes) > 0)
                .max(Comparator.<Integer>comparingLong(it -> brokenLinks(it, nodes))
                        .thenComparing(Comparator.naturalOrder()));
        if (cutOff.isPresent()) {
            demote(cutOff.get(), Demotion.BROKEN_LINK, draft);
        } else {
            nodes.stream()
                    .filter(it -> nowMs - slowSinceMs.getOrDefault(it, nowMs) >= slowPeriodMs)
                    .findFirst()
                    .ifPresent(it -> demote(it, Demotion.SLOW_DISK, draft));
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

    private boolean isHealthy(int node, List<Integer> nodes) {
        return !isSlow(node, nodes, HYSTERESIS) && nodes.stream().noneMatch(it -> isUnreachable(node, it));
    }

    private boolean isSlow(int node, List<Integer> nodes, int weight) {
        NodeHealth health = reports.get(node);
        return health != null
                && nodes.size() >= 2
                && SlowDisks.isSlow(
                        weight * health.diskMs(), others(node, nodes).mapToLong(NodeHealth::diskMs));
    }

    private boolean isBusy(int node, List<Integer> nodes) {
        NodeHealth health = reports.get(node);
        long typical = SlowDisks.median(others(node, nodes).mapToLong(NodeHealth::diskBytesPerSecond));
        return health != null
                && health.diskBytesPerSecond() >= Math.max(MIN_BUSY_BYTES_PER_SECOND, BUSY_FACTOR * typical);
    }

    private Stream<NodeHealth> others(int node, List<Integer> nodes) {
        return nodes.stream().filter(it -> it != node).map(reports::get).filter(Objects::nonNull);
    }

    private static void restore(int node, Draft draft) {
        draft.emitEach(List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(), List.of(Demotion.KEY))));
    }

    private void demote(int node, Demotion reason, Draft draft) {
        draft.emitEach(
                List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(Demotion.KEY, reason.value()), List.of())));
        demotedVersion = draft.image().version();
    }
}
