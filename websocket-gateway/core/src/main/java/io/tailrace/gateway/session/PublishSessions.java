// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;

/** The publish sessions of a node. A session without a connection is kept for two minutes. Thread-safe. */
public final class PublishSessions {

    /** How long a session without a connection is kept. It is longer than a client's longest reconnect delay. */
    static final long KEPT_MS = 120_000;

    private static final long SWEEP_MS = 10_000;

    private static final int MAX_SESSIONS_OF_USER = 1_000;

    /**
     * The maximum total of partition receipts in sessions that were restored from what clients presented. The node
     * cannot verify receipts, so this limit bounds their memory, to about 100 MB.
     */
    private static final int MAX_RESTORED_LANES = 500_000;

    /** One end user gets at most this part of the receipts, so that the others still get sessions. */
    private static final int SHARES = 20;

    private record Usage(int sessions, int lanes) {
        static final Usage NONE = new Usage(0, 0);
    }

    private final Map<String, Usage> byOwner = new HashMap<>();
    private final Limits limits;
    private final long maxSessions;
    private final Map<String, Kept> sessions = new HashMap<>();
    private long sweptMs;
    private int restoredLanes;

    private static final class Kept {
        private final String owner;
        private final PublishSession session;
        private final int restoredLanes;
        private long usedMs;

        Kept(String owner, PublishSession session, int restoredLanes, long nowMs) {
            this.owner = owner;
            this.session = session;
            this.restoredLanes = restoredLanes;
            this.usedMs = nowMs;
        }
    }

    /**
     * The session that a connecting client gets.
     *
     * @param resumed whether it continues an earlier session, so that records which the client resends are not written
     *     twice
     */
    public record Entered(PublishSession session, boolean resumed) {}

    public PublishSessions(Limits limits, long maxSessions) {
        this.maxSessions = maxSessions;
        this.limits = limits;
    }

    /**
     * Opens or resumes a session for a client that connects.
     *
     * @param owner the client's user; other users cannot resume the session
     * @param isEndUser false if many people may share that user
     * @param named the session, with a secret id that the client chose at random
     * @param isVerified false if the named producer may be another client's. It is then never adopted, but still shows
     *     whether this node's state of the session is outdated
     * @return empty if the node has reached its limit of sessions
     */
    public synchronized Optional<Entered> enter(
            String owner, boolean isEndUser, ClientFrame.Session named, boolean isVerified, long nowMs) {
        sweep(nowMs);
        String key = owner + '\n' + named.id();
        Kept known = sessions.get(key);
        if (known != null && known.session.isBehind(named)) {
            sessions.remove(key);
            end(known);
        } else if (known != null) {
            known.usedMs = nowMs;
            return Optional.of(new Entered(known.session, true));
        }
        boolean begunElsewhere =
                isVerified && named.producerId() >= 0 && named.receipts().size() <= PublishSession.MAX_LANES;
        int laneCount = begunElsewhere ? named.receipts().size() : 0;
        if (sessions.size() >= maxSessions || restoredLanes + laneCount > MAX_RESTORED_LANES) {
            return Optional.empty();
        }
        Usage used = byOwner.getOrDefault(owner, Usage.NONE);
        if (isEndUser
                && (used.sessions >= MAX_SESSIONS_OF_USER || used.lanes + laneCount > MAX_RESTORED_LANES / SHARES)) {
            return Optional.empty();
        }
        byOwner.put(owner, new Usage(used.sessions + 1, used.lanes + laneCount));
        PublishSession made = begunElsewhere
                ? new PublishSession(limits, named.producerId(), named.receipts())
                : new PublishSession(limits);
        restoredLanes += laneCount;
        sessions.put(key, new Kept(owner, made, laneCount, nowMs));
        return Optional.of(new Entered(made, begunElsewhere));
    }

    /** Ends the expired sessions. A timer must call it too, because no client enters a node whose memory they fill. */
    public synchronized void sweep(long nowMs) {
        if (nowMs - sweptMs <= SWEEP_MS) {
            return;
        }
        sweptMs = nowMs;
        for (Iterator<Kept> each = sessions.values().iterator(); each.hasNext(); ) {
            Kept kept = each.next();
            if (!kept.session.isLeft()) {
                kept.usedMs = nowMs;
            } else if (nowMs - kept.usedMs > KEPT_MS) {
                end(kept);
                each.remove();
            }
        }
    }

    private void end(Kept kept) {
        restoredLanes -= kept.restoredLanes;
        byOwner.computeIfPresent(
                kept.owner,
                (owner, used) ->
                        used.sessions == 1 ? null : new Usage(used.sessions - 1, used.lanes - kept.restoredLanes));
        kept.session.end();
    }
}
