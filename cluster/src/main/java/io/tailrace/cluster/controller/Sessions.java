// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.ControllerConfig.Liveness;
import io.tailrace.cluster.metadata.BrokerImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The time of each node's last heartbeat. It is not in the log: a new controller gives every node a full session, except those
 * that were recently suspected.
 *
 * <p>A node is silent after one session without a heartbeat. The session is shortened if the membership loses the node, and any
 * heartbeat restores it. It ends at once if the node's machine reports that the process has ended. A pause of the controller
 * (garbage collection, a suspended machine) does not count, because heartbeats may wait unread.
 */
public final class Sessions {

    private record Session(long heardMs, long deadlineMs, long imageVersion, OptionalLong leavingVersion) {

        Session until(long earlierMs) {
            return new Session(heardMs, Math.min(deadlineMs, earlierMs), imageVersion, leavingVersion);
        }
    }

    /** Nodes show themselves to a new controller as soon as they hear of it; those of earlier releases, within a second. */
    private static final long FIRST_WORD_MS = 2_000;

    /** Heartbeats may wait behind what makes a node suspected. */
    private static final long BEHIND_MS = 500;

    private final Liveness liveness;
    private final Map<Integer, Session> sessions = new HashMap<>();

    /** When a node was last suspected: also before this node leads, for it may be the old leader's death that brought both about. */
    private final Map<Integer, Long> suspectedMs = new HashMap<>();

    /** Nodes that were reported as ended and have sent no heartbeat since. */
    private final Set<Integer> ended = new HashSet<>();

    /** Nodes that sent a heartbeat after that, without a restart. */
    private final Set<Integer> walled = new HashSet<>();

    /** Registered when this node began to lead, and not heard of since. */
    private final Set<Integer> unheard = new HashSet<>();

    private long checkedMs;

    Sessions(Liveness liveness) {
        this.liveness = liveness;
    }

    /** This node has begun to lead. */
    void begin(Iterable<BrokerImage> brokers, long nowMs) {
        sessions.clear();
        checkedMs = nowMs;
        Map<Integer, Long> suspected = Map.copyOf(suspectedMs);
        ended.clear();
        walled.clear();
        brokers.forEach(broker -> heard(broker.id(), -1, nowMs));
        unheard.clear();
        unheard.addAll(sessions.keySet());
        suspected.forEach((node, whenMs) -> {
            if (nowMs - whenMs < liveness.sessionTimeoutMs()) {
                suspect(node, nowMs);
            }
        });
    }

    /** @param imageVersion that the node has applied; -1 if it did not say */
    void heard(int node, long imageVersion, long nowMs) {
        Session before = sessions.get(node);
        unheard.remove(node);
        suspectedMs.remove(node);
        if (ended.remove(node)) {
            walled.add(node);
        }
        sessions.put(
                node,
                new Session(
                        nowMs,
                        nowMs + liveness.sessionTimeoutMs(),
                        imageVersion,
                        before == null ? OptionalLong.empty() : before.leavingVersion()));
    }

    /** The node was registered: what was known of an earlier start is void. */
    void registered(int node, long nowMs) {
        sessions.remove(node);
        ended.remove(node);
        walled.remove(node);
        heard(node, -1, nowMs);
    }

    /** Whether the node has said anything since this node leads. */
    boolean wasHeard(int node) {
        return !unheard.contains(node);
    }

    /** How long the node has been silent, as far as this controller knows. */
    public long awayMs(int node, long nowMs) {
        Session it = sessions.get(node);
        return it == null ? 0 : nowMs - it.heardMs();
    }

    void forget(int node) {
        sessions.remove(node);
    }

    void suspect(int node, long nowMs) {
        suspectedMs.put(node, nowMs);
        long silenceMs = wasHeard(node) ? liveness.suspicionMs() : Math.min(FIRST_WORD_MS, liveness.suspicionMs());
        long behindMs = Math.min(BEHIND_MS, liveness.suspicionMs() / 4);
        sessions.computeIfPresent(node, (id, it) -> it.until(Math.max(it.heardMs() + silenceMs, nowMs + behindMs)));
    }

    /**
     * The node's process has ended, says its machine. One that is heard of after that lives behind a wall: from then on only its silence counts, or it
     * would be fenced and unfenced without end.
     */
    void ended(int node, long nowMs) {
        if (walled.contains(node)) {
            return;
        }
        suspectedMs.put(node, nowMs);
        ended.add(node);
        sessions.computeIfPresent(node, (id, it) -> it.until(nowMs));
    }

    /** The version from which on the node leads nothing that another could lead; {@code candidate} when first asked. */
    long leavingVersion(int node, long candidate) {
        Session it = sessions.get(node);
        if (it == null || it.leavingVersion().isPresent()) {
            return it == null ? candidate : it.leavingVersion().getAsLong();
        }
        sessions.put(node, new Session(it.heardMs(), it.deadlineMs(), it.imageVersion(), OptionalLong.of(candidate)));
        return candidate;
    }

    /** Whether the node is known to have applied the image. */
    boolean hasApplied(int node, long version) {
        Session it = sessions.get(node);
        return it != null && it.imageVersion() >= version;
    }

    /** Nodes that have been silent for too long, lowest first. A node leaves the list with a heartbeat or when it is fenced. */
    List<Integer> silent(long nowMs) {
        long pausedMs = nowMs - checkedMs;
        checkedMs = nowMs;
        if (pausedMs > liveness.sessionTimeoutMs() / 2) {
            sessions.replaceAll((id, it) ->
                    new Session(nowMs, nowMs + liveness.sessionTimeoutMs(), it.imageVersion(), it.leavingVersion()));
        }
        return sessions.entrySet().stream()
                .filter(it -> it.getValue().deadlineMs() <= nowMs)
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }
}
