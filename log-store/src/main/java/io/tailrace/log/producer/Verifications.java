// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the transactions that wait for their coordinator to confirm that this partition belongs to them (KIP-890).
 * This is needed only for producers that use one epoch for all their transactions.
 *
 * <p>Each verification has a guard, a token that is valid for one transaction of one producer. The producer's next
 * batch or marker removes it, so a late confirmation cannot admit a batch to a later transaction.
 */
final class Verifications {

    /**
     * A verification that waits for the coordinator.
     *
     * @param lowestSequence the lowest sequence number that the producer has sent meanwhile; accepting a higher one
     *     first would leave a gap
     */
    record Pending(long guard, short epoch, int lowestSequence, long sinceMs) {}

    private final TreeMap<Long, Pending> byProducer = new TreeMap<>();
    private long lastGuard = TransactionTerms.NO_GUARD;

    long begin(long producerId, short epoch, int sequence, long nowMs) {
        Pending known = byProducer.get(producerId);
        if (known != null && known.epoch() == epoch) {
            int lowest = Math.min(known.lowestSequence(), sequence);
            byProducer.put(producerId, new Pending(known.guard(), epoch, lowest, nowMs));
            return known.guard();
        }
        long guard = ++lastGuard;
        byProducer.put(producerId, new Pending(guard, epoch, sequence, nowMs));
        return guard;
    }

    @Nullable
    Pending find(long producerId) {
        return byProducer.isEmpty() ? null : byProducer.get(producerId);
    }

    boolean confirms(long producerId, long guard) {
        Pending pending = find(producerId);
        return pending != null && guard != TransactionTerms.NO_GUARD && pending.guard() == guard;
    }

    void forget(long producerId) {
        byProducer.remove(producerId);
    }

    void expire(long beforeMs) {
        byProducer.values().removeIf(pending -> pending.sinceMs() <= beforeMs);
    }

    boolean isEmpty() {
        return byProducer.isEmpty();
    }

    void clear() {
        byProducer.clear();
    }
}
