// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Set;

/**
 * Caches the partitions that the coordinator has confirmed for each producer's latest transaction, so that it is asked
 * only once for each. Used only if each transaction has its own epoch, so that an entry cannot apply to the next
 * transaction. Thread-safe.
 *
 * <p>An evicted entry only causes another request. A stale entry is harmless, because partitions reject the epoch of an
 * ended transaction.
 */
final class JoinedPartitions {

    private record Transaction(short epoch, Set<PartitionKey> partitions) {}

    /** In access order, least recently used first. */
    private final LinkedHashMap<Long, Transaction> byProducer = new LinkedHashMap<>(16, 0.75f, true);

    private final int maxPartitions;
    private int count;

    /**
     * @param maxPartitions the maximum number of cached partitions, over all producers
     */
    JoinedPartitions(int maxPartitions) {
        this.maxPartitions = maxPartitions;
    }

    synchronized boolean contains(long producerId, short epoch, PartitionKey partition) {
        Transaction newest = byProducer.get(producerId);
        return newest != null && newest.epoch == epoch && newest.partitions.contains(partition);
    }

    synchronized void add(long producerId, short epoch, Set<PartitionKey> partitions) {
        Transaction newest = byProducer.get(producerId);
        if (newest == null || newest.epoch != epoch) {
            count -= newest == null ? 0 : newest.partitions.size();
            newest = new Transaction(epoch, new HashSet<>());
            byProducer.put(producerId, newest);
        }
        count -= newest.partitions.size();
        newest.partitions.addAll(partitions);
        count += newest.partitions.size();
        for (Iterator<Transaction> oldest = byProducer.values().iterator(); count > maxPartitions; oldest.remove()) {
            count -= oldest.next().partitions.size();
        }
    }
}
