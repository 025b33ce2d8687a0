// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects delayed requests of an earlier transaction, where all transactions of a producer share one epoch.
 *
 * <p>A client that gets no response closes its connection and repeats its EndTxn on another one. The first request may still
 * arrive much later and would end the producer's next transaction. Nothing in the request shows that. But a client sends a
 * request only after the response to the previous one. So a request belongs to the open transaction if its connection has had a
 * response since that transaction began. Any other request gets CONCURRENT_TRANSACTIONS. A live client retries on the same
 * connection and succeeds; on an abandoned connection there is no retry.
 *
 * <p>This is soft state: after a change of coordinator, each connection must prove again that it is in use.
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

    /** A request of this connection began or ended a transaction, so earlier responses on other connections no longer count. */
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
