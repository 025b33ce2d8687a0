// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Detects delayed TxnOffsetCommits, where all transactions of a producer share one epoch.
 *
 * <p>A client that hears nothing gives up its connection and commits its offsets once more by a newer one. The first request may still arrive when the producer
 * is in its next transaction, and would take its offsets back. So a producer that comes by an older connection than its newest is asked to come again: one
 * that uses several does, one that has given up the connection does not. Safe from any thread.
 */
final class NewestConnections {

    /** Producers that are remembered: those that came last. */
    static final int MOST = 10_000;

    /** @param askedAgain the older connection by which the producer was asked to come again; 0 if it was not */
    private record Known(long newest, long askedAgain) {}

    private final Map<Long, Known> byProducer = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Known> eldest) {
            return size() > MOST;
        }
    };

    /** Whether a request may count; otherwise the producer is to be asked to send it again. */
    synchronized boolean isTimely(long producerId, long connectionId) {
        Known known = byProducer.get(producerId);
        if (known == null || connectionId > known.newest()) {
            byProducer.put(producerId, new Known(connectionId, 0));
            return true;
        }
        if (connectionId == known.newest() || connectionId == known.askedAgain()) {
            return true;
        }
        byProducer.put(producerId, new Known(known.newest(), connectionId));
        return false;
    }
}
