// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/**
 * Remembers for a while which batches of idempotent producers were refused, so that those behind them do not get in first.
 *
 * <p>A producer has several batches under way. If the first one that a log would have seen of it is refused, since the node did not know the new topic yet
 * or too few replicas were in sync, the second one looks like the work of a producer that was forgotten, and may begin anywhere. To let it in would shut the
 * first one out for good (KAFKA-15591) or, if its client takes a new epoch and sends both again, double it.
 *
 * <p>Bounded: beyond {@value #MAX_ENTRIES} the oldest goes. One thread.
 *
 * @param <K> what names a partition
 */
public final class RefusedBatches<K> {

    /**
     * A producer keeps sending until it has read the error. That response can wait behind earlier ones of the connection
     * for as long as clients wait for any response.
     */
    static final long REMEMBERED_MS = 60_000;

    static final int MAX_ENTRIES = 10_000;

    private record Key<K>(K partition, long producerId, short epoch) {}

    private record Refused(int sequence, Errors error, long atMs) {}

    /** The batch with the least sequence; the one refused last is last. */
    private final Map<Key<K>, Refused> first = new LinkedHashMap<>(0);

    /** A batch of a producer was refused. */
    public void add(K partition, long producerId, short epoch, int sequence, Errors error, long nowMs) {
        if (producerId < 0) {
            return;
        }
        dropOld(nowMs, MAX_ENTRIES - 1);
        Key<K> key = new Key<>(partition, producerId, epoch);
        Refused known = first.get(key);
        if (known != null && known.sequence < sequence) {
            return;
        }
        first.remove(key);
        first.put(key, new Refused(sequence, error, nowMs));
    }

    private void dropOld(long nowMs, int maxEntries) {
        var entries = first.values().iterator();
        while (entries.hasNext() && (entries.next().atMs <= nowMs - REMEMBERED_MS || first.size() > maxEntries)) {
            entries.remove();
        }
    }

    /** Forgets a rejection after the producer has sent that batch again. */
    public void remove(K partition, long producerId, short epoch, int sequence) {
        first.computeIfPresent(
                new Key<>(partition, producerId, epoch),
                (key, refused) -> refused.sequence <= sequence ? null : refused);
    }

    /** Returns the error of an earlier batch that was rejected recently, or NONE. */
    public Errors earlierError(K partition, long producerId, short epoch, int sequence, long nowMs) {
        if (first.isEmpty() || producerId < 0) {
            return Errors.NONE;
        }
        dropOld(nowMs, MAX_ENTRIES);
        Refused refused = first.get(new Key<>(partition, producerId, epoch));
        return refused != null && refused.sequence < sequence ? refused.error : Errors.NONE;
    }

    public boolean isEmpty() {
        return first.isEmpty();
    }
}
