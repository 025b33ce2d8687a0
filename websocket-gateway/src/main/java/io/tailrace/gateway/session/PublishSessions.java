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

    /** Maximum sessions. With 512 results of about 100 bytes each, the worst case is 1 GB; most sessions hold none. */
    private static final int MOST = 20_000;

    /**
     * The maximum number of per-partition receipts that clients have brought from other nodes. They are kept without
     * verification, and take 100 MB in the worst case.
     */
    private static final int MOST_BROUGHT_LANES = 500_000;

    private final Limits limits;
    private final Map<String, Kept> sessions = new HashMap<>();
    private long sweptMs;
    private int broughtLanes;

    private static final class Kept {
        private final PublishSession session;
        private final int broughtLanes;
        private long usedMs;

        Kept(PublishSession session, int broughtLanes, long nowMs) {
            this.session = session;
            this.broughtLanes = broughtLanes;
            this.usedMs = nowMs;
        }
    }

    /** A session, and whether this node or the log knows its earlier records. */
    public record Entered(PublishSession session, boolean resumed) {}

    public PublishSessions(Limits limits) {
        this.limits = limits;
    }

    /**
     * Opens or resumes a session for a client that connects.
     *
     * @param owner the client's user; other users cannot resume the session
     * @param named the session, with a secret id that the client chose at random
     * @return empty if the node has reached its limit of sessions
     */
    public synchronized Optional<Entered> enter(String owner, ClientFrame.Session named, long nowMs) {
        if (nowMs - sweptMs > SWEEP_MS || nowMs < sweptMs) {
            sweep(nowMs);
        }
        String key = owner + '\n' + named.id();
        Kept known = sessions.get(key);
        if (known != null) {
            known.usedMs = nowMs;
            return Optional.of(new Entered(known.session, true));
        }
        boolean begunElsewhere = named.producerId() >= 0 && named.receipts().size() <= PublishSession.MOST_LANES;
        int laneCount = begunElsewhere ? named.receipts().size() : 0;
        if (sessions.size() >= MOST || broughtLanes + laneCount > MOST_BROUGHT_LANES) {
            return Optional.empty();
        }
        PublishSession made = begunElsewhere
                ? new PublishSession(limits, named.producerId(), named.receipts())
                : new PublishSession(limits);
        broughtLanes += laneCount;
        sessions.put(key, new Kept(made, laneCount, nowMs));
        return Optional.of(new Entered(made, begunElsewhere));
    }

    private void sweep(long nowMs) {
        sweptMs = nowMs;
        for (Iterator<Kept> each = sessions.values().iterator(); each.hasNext(); ) {
            Kept kept = each.next();
            if (!kept.session.isLeft()) {
                kept.usedMs = nowMs;
            } else if (nowMs - kept.usedMs > KEPT_MS) {
                broughtLanes -= kept.broughtLanes;
                kept.session.end();
                each.remove();
            }
        }
    }
}
