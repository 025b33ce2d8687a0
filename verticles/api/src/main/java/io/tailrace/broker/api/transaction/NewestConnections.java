// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Detects delayed TxnOffsetCommits, where all transactions of a producer share one epoch.
 *
 * <p>A client that gets no response abandons its connection and repeats the commit on a new one. The first request may
 * still arrive during the producer's next transaction, and would rewind its offsets. So a request on any but the
 * producer's newest connection gets a retriable error once. A client that really uses that connection retries; on an
 * abandoned one there is no retry. Thread-safe.
 */
final class NewestConnections {

    /** The maximum number of tracked producers. The least recently seen one is evicted. */
    static final int MAX_PRODUCERS = 10_000;

    /**
     * @param askedAgain the older connection on which the producer was told to retry, or 0
     */
    private record Known(long newest, long askedAgain) {}

    private final Map<Long, Known> byProducer = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Known> eldest) {
            return size() > MAX_PRODUCERS;
        }
    };

    /** Returns true if the request may proceed, and false if the producer must retry it. */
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
