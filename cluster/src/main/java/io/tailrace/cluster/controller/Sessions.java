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
 * The time of each node's last heartbeat. It is not in the log: a new controller gives every node a full session,
 * except those that were recently suspected.
 *
 * <p>A node is silent after one session without a heartbeat. The session is shortened if the membership loses the node,
 * and any heartbeat restores it. It ends at once if the node's host refuses connections, which shows that the process
 * has ended. A pause of the controller (garbage collection, a suspended machine) does not count, because heartbeats may
 * wait unread.
 */
public final class Sessions {

    private record Session(long heardMs, long deadlineMs, long imageVersion, OptionalLong leavingVersion) {

        Session until(long earlierMs) {
            return new Session(heardMs, Math.min(deadlineMs, earlierMs), imageVersion, leavingVersion);
        }
    }

    /**
     * The time that a suspected node has for its first heartbeat to a new controller. Nodes send it at once, and
     * earlier releases within a second.
     */
    private static final long FIRST_HEARTBEAT_TIMEOUT_MS = 2_000;

    /** The minimum grace after a suspicion, because a heartbeat may be queued behind the event that caused it. */
    private static final long SUSPICION_GRACE_MS = 500;

    private final Liveness liveness;
    private final Map<Integer, Session> sessions = new HashMap<>();

    /**
     * When each node was last suspected. Also recorded before this node leads, because the old controller's death may
     * cause both the suspicion and the election.
     */
    private final Map<Integer, Long> suspectedMs = new HashMap<>();

    /** Nodes that were reported as ended and have sent no heartbeat since. */
    private final Set<Integer> ended = new HashSet<>();

    /**
     * Nodes that sent a heartbeat after they were reported as ended, without a restart. A firewall probably blocks
     * their ports.
     */
    private final Set<Integer> firewalled = new HashSet<>();

    /** Nodes that were registered when this node became the controller, and have sent no heartbeat since. */
    private final Set<Integer> unheard = new HashSet<>();

    /** Nodes whose expired session the controller has already handled. */
    private final Set<Integer> expired = new HashSet<>();

    private long checkedMs;

    Sessions(Liveness liveness) {
        this.liveness = liveness;
    }

    /** Starts a session for every node when this node becomes the controller. */
    void begin(Iterable<BrokerImage> brokers, long nowMs) {
        sessions.clear();
        checkedMs = nowMs;
        Map<Integer, Long> suspected = Map.copyOf(suspectedMs);
        ended.clear();
        firewalled.clear();
        brokers.forEach(broker -> heard(broker.id(), -1, nowMs));
        unheard.clear();
        unheard.addAll(sessions.keySet());
        suspected.forEach((node, whenMs) -> {
            if (nowMs - whenMs < liveness.sessionTimeoutMs()) {
                suspect(node, nowMs);
            }
        });
    }

    /**
     * Renews a node's session.
     *
     * @param imageVersion the version that the node has applied, or -1 if unknown
     */
    void heard(int node, long imageVersion, long nowMs) {
        Session before = sessions.get(node);
        unheard.remove(node);
        expired.remove(node);
        suspectedMs.remove(node);
        if (ended.remove(node)) {
            firewalled.add(node);
        }
        sessions.put(
                node,
                new Session(
                        nowMs,
                        nowMs + liveness.sessionTimeoutMs(),
                        imageVersion,
                        before == null ? OptionalLong.empty() : before.leavingVersion()));
    }

    /** Starts a new session, and forgets the state of the node's earlier process. */
    void registered(int node, long nowMs) {
        sessions.remove(node);
        ended.remove(node);
        firewalled.remove(node);
        heard(node, -1, nowMs);
    }

    /** Returns true if the node has contacted this controller since it took over. */
    boolean wasHeard(int node) {
        return !unheard.contains(node);
    }

    /** Returns how long the node has been silent, as far as this controller knows. */
    public long awayMs(int node, long nowMs) {
        Session it = sessions.get(node);
        return it == null ? 0 : nowMs - it.heardMs();
    }

    /** Marks a silent node. Returns true only once for each silence. */
    boolean expire(int node) {
        return expired.add(node);
    }

    void forget(int node) {
        expired.remove(node);
        sessions.remove(node);
    }

    void suspect(int node, long nowMs) {
        suspectedMs.put(node, nowMs);
        long silenceMs =
                wasHeard(node) ? liveness.suspicionMs() : Math.min(FIRST_HEARTBEAT_TIMEOUT_MS, liveness.suspicionMs());
        long graceMs = Math.min(SUSPICION_GRACE_MS, liveness.suspicionMs() / 4);
        sessions.computeIfPresent(node, (id, it) -> it.until(Math.max(it.heardMs() + silenceMs, nowMs + graceMs)));
    }

    /**
     * Ends the session of a node whose host refuses connections. If the node still sends heartbeats, it is behind a
     * firewall. Further reports are then ignored, or it would be fenced and unfenced endlessly.
     */
    void ended(int node, long nowMs) {
        if (firewalled.contains(node)) {
            return;
        }
        suspectedMs.put(node, nowMs);
        ended.add(node);
        sessions.computeIfPresent(node, (id, it) -> it.until(nowMs));
    }

    /**
     * Returns the image version in which a leaving node has handed over its leaderships. The first call records
     * {@code candidate}.
     */
    long leavingVersion(int node, long candidate) {
        Session it = sessions.get(node);
        if (it == null || it.leavingVersion().isPresent()) {
            return it == null ? candidate : it.leavingVersion().getAsLong();
        }
        sessions.put(node, new Session(it.heardMs(), it.deadlineMs(), it.imageVersion(), OptionalLong.of(candidate)));
        return candidate;
    }

    /** Returns true if the node is known to have applied the image. */
    boolean hasApplied(int node, long version) {
        Session it = sessions.get(node);
        return it != null && it.imageVersion() >= version;
    }

    /**
     * Returns the nodes that have been silent for too long, lowest first. A node leaves the list with a heartbeat or
     * when it is fenced.
     */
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
