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
    static final long PATIENCE_MS = 100;

    /** Of one transactional id: a producer writes to several nodes at once, each of which asks. */
    private static final int MOST = 100;

    record Waiting(TransactionRequest.Add request, long ticket) {}

    /** The requests of this id have waited for long enough. */
    record Impatient(String transactionalId) implements TimerKey {}

    private final Map<String, List<Waiting>> byId = new HashMap<>();

    /** Whether it may wait. */
    boolean add(TransactionRequest.Add request, long ticket) {
        List<Waiting> waiting = byId.computeIfAbsent(request.transactionalId(), first -> new ArrayList<>(1));
        return waiting.size() < MOST && waiting.add(new Waiting(request, ticket));
    }

    /** Whether any request of this id waits. */
    boolean isAwaited(String transactionalId) {
        return byId.containsKey(transactionalId);
    }

    /** All that wait, in their order; they do no longer. */
    List<Waiting> release(String transactionalId) {
        List<Waiting> waiting = byId.remove(transactionalId);
        return waiting == null ? List.of() : waiting;
    }
}
