// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers for a while which batches of idempotent producers were refused, so that those behind them do not get in first.
 *
 * <p>A producer has several batches under way. If the first one that a log would have seen of it is refused, since the node did not know the new topic yet
 * or too few replicas were in sync, the second one looks like the work of a producer that was forgotten, and may begin anywhere. To let it in would shut the
 * first one out for good (KAFKA-15591) or, if its client takes a new epoch and sends both again, double it.
 *
 * <p>Bounded: beyond {@value #MOST} the oldest goes. One thread.
 *
 * @param <K> what names a partition
 */
public final class RefusedBatches<K> {

    /** Batches that follow a rejected one were already in flight, so they arrive soon. Each new rejection restarts this time. */
    static final long REMEMBERED_MS = 10_000;

    static final int MOST = 10_000;

    private record Key<K>(K partition, long producerId, short epoch) {}

    private record Refused(int sequence, long atMs) {}

    /** The batch with the least sequence; the one refused last is last. */
    private final Map<Key<K>, Refused> first = new LinkedHashMap<>(0);

    /** A batch of a producer was refused. */
    public void add(K partition, long producerId, short epoch, int sequence, long nowMs) {
        if (producerId < 0) {
            return;
        }
        dropOld(nowMs, MOST - 1);
        Key<K> key = new Key<>(partition, producerId, epoch);
        Refused known = first.get(key);
        if (known != null && known.sequence < sequence) {
            return;
        }
        first.remove(key);
        first.put(key, new Refused(sequence, nowMs));
    }

    private void dropOld(long nowMs, int most) {
        var entries = first.values().iterator();
        while (entries.hasNext() && (entries.next().atMs <= nowMs - REMEMBERED_MS || first.size() > most)) {
            entries.remove();
        }
    }

    /** Whether a batch that comes before this one was refused a moment ago. */
    public boolean precede(K partition, long producerId, short epoch, int sequence, long nowMs) {
        if (first.isEmpty() || producerId < 0) {
            return false;
        }
        dropOld(nowMs, MOST);
        Refused refused = first.get(new Key<>(partition, producerId, epoch));
        return refused != null && refused.sequence < sequence;
    }

    public boolean isEmpty() {
        return first.isEmpty();
    }
}
