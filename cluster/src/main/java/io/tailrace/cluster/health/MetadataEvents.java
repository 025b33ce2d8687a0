// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.health;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.ClusterEvent.Origin;
import io.tailrace.protocol.health.Severity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Turns a sequence of images into events. Elections and changes of nodes become events at once, and {@link ChangeSummary}
 * sums up the rest. The time for an image is proportional to its changes.
 */
public final class MetadataEvents {

    public static final String ELECTED = "controller-elected";
    public static final String FENCED = "node-fenced";

    private static final String STARTED = "node-started";
    private static final String STOPPING = "node-stopping";

    /** A summary is complete when nothing has changed for this long. */
    private static final long QUIET_MS = 2_000;

    /** Changes that never pause get a summary at this interval. */
    private static final long MAX_SUMMARY_MS = 30_000;

    /** A node that is still fenced this long after its registration has failed to start. */
    private static final long MAX_RESTART_MS = 30_000;

    private final int nodeId;
    private final IntFunction<String> silences;
    private final Consumer<ClusterEvent> events;
    private final ChangeSummary summary;

    /** When each node registered that had stopped cleanly, and has been fenced ever since. */
    private final Map<Integer, Long> restartedMs = new HashMap<>();

    private ClusterImage last;
    private long openedMs;
    private long changedMs;

    /** @param silences see {@link ClusterProblems} */
    public MetadataEvents(int nodeId, ClusterImage first, IntFunction<String> silences, Consumer<ClusterEvent> events) {
        this.nodeId = nodeId;
        this.last = first;
        this.silences = silences;
        this.events = events;
        this.summary = new ChangeSummary(nodeId);
    }

    /** Returns the newest image whose events have been reported. */
    public ClusterImage image() {
        return last;
    }

    /**
     * Reports this node's start, and the controller that it has found.
     *
     * @param term that of the metadata log
     * @param earlier the events that this node has recorded before
     * @param registeredMs when this node registered, which precedes all that other nodes report about its new process
     * @param electedMs when this node first saw the controller of this term
     */
    public void started(long term, List<ClusterEvent> earlier, long registeredMs, long electedMs) {
        emitOwn(STARTED, "has started", registeredMs);
        if (earlier.stream()
                .noneMatch(it -> it.type().equals(ELECTED) && it.origin().first() == term)) {
            elected(term, electedMs);
        }
    }

    /** Reports this node's stop, which the metadata shows only if other nodes take over. */
    public void stopping(long timeMs) {
        emitOwn(STOPPING, "is stopping", timeMs);
    }

    private void emitOwn(String type, String verb, long timeMs) {
        BrokerImage self = last.brokers().get(nodeId);
        if (self != null) {
            emit(timeMs, processOf(self), type, Severity.INFO, nodeId, verb);
        }
    }

    /**
     * @param timeMs the wall clock
     * @param nowMs the steady clock
     */
    public void apply(ClusterImage image, long term, long timeMs, long nowMs) {
        ClusterImage before = last;
        if (image.version() < before.version()) {
            return; // it was published before the first image was read
        }
        last = image;
        trackRestarts(before, nowMs);
        if (image.controllerId() != before.controllerId() || before.brokers().size() <= 1) {
            elected(term, timeMs);
        }
        Origin origin = Origin.between(before.version(), image.version());
        for (int node : new TreeSet<>(image.brokers().keySet())) {
            compare(node, before, origin, timeMs);
        }
        before.brokers().keySet().stream()
                .filter(node -> !image.brokers().containsKey(node))
                .forEach(node ->
                        emit(timeMs, origin, "node-removed", Severity.INFO, node, "was removed from the cluster"));

        boolean wasEmpty = summary.isEmpty();
        if (summary.add(before, image, timeMs)) {
            openedMs = wasEmpty ? nowMs : openedMs;
            changedMs = nowMs;
        }
    }

    private void trackRestarts(ClusterImage before, long nowMs) {
        restartedMs.keySet().retainAll(last.brokers().keySet());
        for (BrokerImage node : last.brokers().values()) {
            BrokerImage old = before.brokers().get(node.id());
            if (!node.fenced()) {
                restartedMs.remove(node.id());
            } else if (old != null && old.leaving() && old.epoch() != node.epoch()) {
                restartedMs.put(node.id(), nowMs);
            }
        }
    }

    /** Returns true while a node catches up after a clean stop. In a single image, it looks like a failed node. */
    public boolean isRestarting(int node, long nowMs) {
        Long sinceMs = restartedMs.get(node);
        return sinceMs != null && nowMs - sinceMs < MAX_RESTART_MS;
    }

    private void elected(long term, long timeMs) {
        if (last.controllerId() >= 0 && last.brokers().size() > 1) {
            emit(timeMs, new Origin(term, term), ELECTED, Severity.INFO, last.controllerId(), "is the controller");
        }
    }

    private void compare(int node, ClusterImage before, Origin origin, long timeMs) {
        BrokerImage old = before.brokers().get(node);
        BrokerImage now = Objects.requireNonNull(last.brokers().get(node));
        if (old == null || !old.incarnationId().equals(now.incarnationId())) {
            emit(timeMs, processOf(now), STARTED, Severity.INFO, node, "has started");
            if (old == null) {
                emit(timeMs, processOf(now), "node-joined", Severity.INFO, node, "has joined the cluster");
            }
        } else if (now.leaving() && !old.leaving() && node != nodeId) {
            emit(timeMs, processOf(now), STOPPING, Severity.INFO, node, "is stopping");
        }
        if (old != null && old.epoch() == now.epoch() && !old.fenced() && now.fenced()) {
            if (now.leaving()) {
                emit(timeMs, origin, "node-stopped", Severity.INFO, node, "has stopped");
            } else {
                emit(timeMs, origin, FENCED, Severity.CRITICAL, node, "is fenced, because " + silences.apply(node));
            }
        } else if (old != null && old.fenced() && !now.fenced()) {
            emit(timeMs, origin, "node-active", Severity.INFO, node, "is active");
        }
        String scaling = scalingOf(node, last);
        if (!scaling.equals(scalingOf(node, before))) {
            String verb =
                    switch (scaling) {
                        case ScalingNodes.JOINING -> "receives its share of the replicas";
                        case ScalingNodes.LEAVING -> "is being drained";
                        case "" -> "keeps the replicas that it has now";
                        default -> "is " + scaling + ", so other nodes get its replicas";
                    };
            emit(timeMs, origin, "node-scaling", Severity.INFO, node, verb);
        }
    }

    private static String scalingOf(int node, ClusterImage image) {
        return image.configs(ConfigTarget.broker(node)).getOrDefault(ScalingNodes.KEY, "");
    }

    /** A process starts and stops only once, so its registration identifies those events. */
    private static Origin processOf(BrokerImage node) {
        return new Origin(node.epoch(), node.epoch());
    }

    private void emit(long timeMs, Origin origin, String type, Severity severity, int node, String verb) {
        events.accept(new ClusterEvent(timeMs, nodeId, origin, type, severity, node, "", "node " + node + " " + verb));
    }

    /** Emits the summary if it is complete. Returns true if changes are left, so that another call must follow. */
    public boolean tick(long nowMs) {
        if (nowMs - changedMs >= QUIET_MS || nowMs - openedMs >= MAX_SUMMARY_MS) {
            flush();
        }
        return !summary.isEmpty();
    }

    public void flush() {
        summary.drain().forEach(events);
    }
}
