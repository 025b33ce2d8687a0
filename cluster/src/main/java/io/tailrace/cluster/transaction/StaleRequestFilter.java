// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells late requests apart from timely ones, where transactions of a producer share its epoch.
 *
 * <p>A client that hears nothing gives up its connection and sends its EndTxn once more by another one. The first may still arrive, long after, when the
 * producer is in its next transaction; and would end that. Nothing in the request shows it. But a client sends a request only when it has the response to
 * the one before. So a request is of the transaction that is open now if a response has gone out by its connection since that transaction began. Otherwise
 * it is answered with CONCURRENT_TRANSACTIONS. A client that is there asks again by the same connection, and is heard; one that has given up the
 * connection never reads it.
 *
 * <p>Soft state: after a change of coordinator each connection has to show once more that somebody is there.
 */
final class StaleRequestFilter {

    /** A client has one connection to a coordinator, some have a few. */
    private static final int MOST = 8;

    /** By transactional id, connections by which a response went out since the id's transaction last began or ended; the oldest first. */
    private final Map<String, ArrayDeque<Long>> answered = new HashMap<>();

    /** Whether a request by this connection is timely. It is from then on, as it gets a response now. */
    boolean prove(String transactionalId, long connectionId) {
        ArrayDeque<Long> known = answered.computeIfAbsent(transactionalId, first -> new ArrayDeque<>(1));
        if (known.contains(connectionId)) {
            return true;
        }
        if (known.size() == MOST) {
            known.removeFirst();
        }
        known.addLast(connectionId);
        return false;
    }

    /** A transaction began or ended by a request of this connection: what others were told before says nothing of it. */
    void turned(String transactionalId, long connectionId) {
        ArrayDeque<Long> only = new ArrayDeque<>(1);
        only.add(connectionId);
        answered.put(transactionalId, only);
    }

    /** A transaction began or ended, and no connection had to do with it. */
    void forget(String transactionalId) {
        answered.remove(transactionalId);
    }
}
