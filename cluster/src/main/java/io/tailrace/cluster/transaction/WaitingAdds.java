// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.coordinator.TimerKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Producers that begin their next transaction while the markers of the last one are being written. They wait here for a moment,
 * because a retry after CONCURRENT_TRANSACTIONS would take many times as long. Soft state.
 */
final class WaitingAdds {

    /** How long a request waits. */
    static final long MAX_WAIT_MS = 100;

    /**
     * The maximum number of waiting requests for one id. A producer writes to several nodes at once, and each of them
     * sends one.
     */
    private static final int MAX_WAITING = 100;

    record Waiting(TransactionRequest.Add request, long ticket) {}

    /** The timer that ends the wait of this id's requests. */
    record WaitTimeout(String transactionalId) implements TimerKey {}

    private final Map<String, List<Waiting>> byId = new HashMap<>();

    /** Queues a request. Returns false if the queue is full. */
    boolean add(TransactionRequest.Add request, long ticket) {
        List<Waiting> waiting = byId.computeIfAbsent(request.transactionalId(), first -> new ArrayList<>(1));
        return waiting.size() < MAX_WAITING && waiting.add(new Waiting(request, ticket));
    }

    /** Returns true if any request of this id waits. */
    boolean isAwaited(String transactionalId) {
        return byId.containsKey(transactionalId);
    }

    /** Removes and returns the waiting requests of this id, in arrival order. */
    List<Waiting> release(String transactionalId) {
        List<Waiting> waiting = byId.remove(transactionalId);
        return waiting == null ? List.of() : waiting;
    }
}
