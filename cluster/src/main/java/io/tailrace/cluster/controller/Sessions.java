// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.ControllerConfig.Liveness;
import io.tailrace.cluster.liveness.Ping;
import io.tailrace.cluster.metadata.BrokerImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Tracks the heartbeats of all nodes, so that the controller can fence a node whose session expires. This state is not
 * in the metadata log, so a new controller starts a new session for every node.
 *
 * <p>A session normally expires after {@code broker.session.timeout.ms} without a heartbeat. It expires at once if
 * a majority of the voters <em>misses</em> the node, because its lease has ended. So it does if the node's host refuses
 * connections, because the process has <em>ended</em>. Nothing else may shorten a session, because leases rest on it.
 *
 * <p>A long pause of the controller itself (garbage collection, a suspended machine) renews all sessions, because
 * heartbeats may be waiting unread.
 */
public final class Sessions {

    private record Session(long heardMs, long deadlineMs, long imageVersion, OptionalLong leavingVersion) {

        Session until(long earlierMs) {
            return new Session(heardMs, Math.min(deadlineMs, earlierMs), imageVersion, leavingVersion);
        }
    }

    private final Liveness liveness;
    private final Map<Integer, Session> sessions = new HashMap<>();

    /** The session timeout in the settings of each node. */
    private final Map<Integer, Long> configuredMs = new HashMap<>();

    /** The version of the metadata at which this controller last unfenced each node. */
    private final Map<Integer, Long> unfencedVersions = new HashMap<>();

    private Map<Integer, Long> pausesMs = Map.of();

    /** The nodes whose host has refused connections, and that have sent no heartbeat since. */
    private final Set<Integer> ended = new HashSet<>();

    /**
     * The nodes that kept sending heartbeats, without a restart, although their host refused connections. A firewall
     * probably blocks their ports.
     */
    private final Set<Integer> firewalled = new HashSet<>();

    /** Nodes that were registered when this node became the controller, and have sent no heartbeat since. */
    private final Set<Integer> unheard = new HashSet<>();

    /** Nodes whose expired session the controller has already handled. */
    private final Set<Integer> expired = new HashSet<>();

    /** The time at which a majority of the voters last reported each node as missing. */
    private final Map<Integer, Long> missedMs = new HashMap<>();

    private Set<Integer> voters = Set.of();
    private long checkedMs;

    Sessions(Liveness liveness) {
        this.liveness = liveness;
    }

    /** Starts a session for every node when this node becomes the controller. */
    void begin(Iterable<BrokerImage> brokers, long nowMs) {
        sessions.clear();
        checkedMs = nowMs;
        configuredMs.clear();
        unfencedVersions.clear();
        ended.clear();
        firewalled.clear();
        brokers.forEach(broker -> heard(broker.id(), -1, nowMs));
        unheard.clear();
        unheard.addAll(sessions.keySet());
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
        if (ended.remove(node)) {
            firewalled.add(node);
        }
        sessions.put(
                node,
                new Session(
                        nowMs,
                        nowMs + timeoutMs(node),
                        imageVersion,
                        before == null ? OptionalLong.empty() : before.leavingVersion()));
    }

    /** Starts a new session, and forgets the state of the node's earlier process. */
    void registered(int node, long nowMs) {
        sessions.remove(node);
        ended.remove(node);
        firewalled.remove(node);
        missedMs.remove(node);
        heard(node, -1, nowMs);
    }

    /** Returns true if the node has contacted this controller since it took over. */
    boolean wasHeard(int node) {
        return !unheard.contains(node);
    }

    /**
     * Returns the time since this controller last had a heartbeat from the node, or since it became the controller if
     * it has had none.
     */
    public long awayMs(int node, long nowMs) {
        Session it = sessions.get(node);
        return it == null ? 0 : nowMs - it.heardMs();
    }

    /**
     * Marks a node's expired session as handled. Returns false if it was already marked since the node's last
     * heartbeat.
     */
    boolean expire(int node) {
        return expired.add(node);
    }

    void forget(int node) {
        configuredMs.remove(node);
        unfencedVersions.remove(node);
        expired.remove(node);
        missedMs.remove(node);
        sessions.remove(node);
    }

    private long timeoutMs(int node) {
        return liveness.sessionTimeoutMs() + pausesMs.getOrDefault(node, 0L);
    }

    void voters(Set<Integer> nodes) {
        voters = nodes;
    }

    void pauses(Map<Integer, Long> longestMs) {
        pausesMs = longestMs;
    }

    void configured(int node, long timeoutMs) {
        configuredMs.put(node, timeoutMs);
    }

    /** Returns the shortest session timeout of any node. They differ while an operator changes the setting. */
    long minTimeoutMs() {
        return configuredMs.values().stream().reduce(liveness.sessionTimeoutMs(), Math::min);
    }

    void unfenced(int node, long version) {
        unfencedVersions.put(node, version);
    }

    long unfencedVersion(int node) {
        return unfencedVersions.getOrDefault(node, 0L);
    }

    /**
     * Expires the session of a node whose host refuses connections. If that node has kept sending heartbeats after an
     * earlier such report, it is probably behind a firewall. The report is then ignored, or the node would be fenced
     * and unfenced endlessly.
     */
    void ended(int node, long nowMs) {
        if (firewalled.contains(node)) {
            return;
        }
        ended.add(node);
        sessions.computeIfPresent(node, (id, it) -> it.until(nowMs));
    }

    /**
     * Expires the session of a node that a majority of the voters misses. Returns false if the node has sent a
     * heartbeat since they were asked, because that may have renewed its lease.
     */
    boolean missed(int node, long askedMs, long nowMs) {
        missedMs.put(node, nowMs);
        Session session = sessions.get(node);
        if (session == null || (wasHeard(node) && session.heardMs() >= askedMs)) {
            return false;
        }
        sessions.put(node, session.until(nowMs));
        return true;
    }

    /** Returns true if a majority of the voters has missed the node in one of the last two rounds of pings. */
    boolean isMissed(int node, long nowMs) {
        Long reportedMs = missedMs.get(node);
        return reportedMs != null && nowMs - reportedMs < 2 * Ping.INTERVAL_MS;
    }

    /**
     * Returns the metadata version at which a node that is shutting down had handed over its leaderships. The first
     * call for the node stores {@code candidate} as that version.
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
     * Returns the ids of the nodes whose session has expired, in ascending order. A node stays in this list until it
     * sends a heartbeat or is unregistered.
     */
    List<Integer> expiredNodes(long nowMs) {
        long pausedMs = nowMs - checkedMs;
        checkedMs = nowMs;
        if (pausedMs > liveness.sessionTimeoutMs() / 2) {
            sessions.replaceAll(
                    (id, it) -> new Session(nowMs, nowMs + timeoutMs(id), it.imageVersion(), it.leavingVersion()));
        }
        // If most voters are overdue, this node is probably cut off. They get another session in which to replace it.
        long overdue = voters.stream()
                .filter(it -> awayMs(it, nowMs) > liveness.sessionTimeoutMs() / 2)
                .count();
        long graceMs = overdue > voters.size() / 2 ? liveness.sessionTimeoutMs() : 0;
        return sessions.entrySet().stream()
                .filter(it -> it.getValue().deadlineMs() <= nowMs)
                .filter(it -> it.getValue().deadlineMs() + graceMs <= nowMs
                        || isMissed(it.getKey(), nowMs)
                        || ended.contains(it.getKey()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }
}
