// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Set;

/**
 * Which partitions belong to the newest transaction of a producer, as far as a coordinator has confirmed it to this node; so that it is asked once for each. Only where
 * each transaction has an epoch of its own: what is known of one says nothing about the next. Any thread.
 *
 * <p>May forget any of it: the coordinator is asked again then. May know what is no longer so: when a transaction has ended, its partitions refuse its epoch.
 */
final class JoinedPartitions {

    private record Transaction(short epoch, Set<PartitionKey> partitions) {}

    /** In order of use: the producer that wrote last comes last. */
    private final LinkedHashMap<Long, Transaction> byProducer = new LinkedHashMap<>(16, 0.75f, true);

    private final int most;
    private int count;

    /** @param most partitions to remember, of all producers together */
    JoinedPartitions(int most) {
        this.most = most;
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
        for (Iterator<Transaction> oldest = byProducer.values().iterator(); count > most; oldest.remove()) {
            count -= oldest.next().partitions.size();
        }
    }
}
