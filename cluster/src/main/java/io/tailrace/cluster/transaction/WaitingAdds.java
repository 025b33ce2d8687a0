// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.coordinator.TimerKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds the AddPartitionsToTxn requests of producers that begin their next transaction while the markers of the
 * previous one are still being written. A short wait here is much faster than the client's retry after
 * CONCURRENT_TRANSACTIONS. This state is not replicated.
 */
final class WaitingAdds {

    /** The maximum time that an AddPartitionsToTxn request waits for the markers of the previous transaction. */
    static final long MAX_WAIT_MS = 100;

    /**
     * The maximum number of waiting AddPartitionsToTxn requests for one transactional id. There can be several, because
     * each partition leader that the producer writes to sends its own.
     */
    private static final int MAX_WAITING = 100;

    record Waiting(TransactionRequest.Add request, long ticket) {}

    /** The timer that ends the wait of the AddPartitionsToTxn requests of this transactional id. */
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
