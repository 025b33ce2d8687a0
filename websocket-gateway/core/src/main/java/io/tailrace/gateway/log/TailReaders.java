// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The node's {@link TailReader}s: one for each partition that has caught-up subscribers, on any event loop.
 * Thread-safe.
 */
public final class TailReaders {

    private final List<TailHome> homes = new CopyOnWriteArrayList<>();
    private final ConcurrentMap<PartitionKey, TailReader> readers = new ConcurrentHashMap<>();
    private final int shards;

    /** @param shards the number of log shards on the node */
    public TailReaders(int shards) {
        this.shards = shards;
    }

    /** Registers an event loop that can run readers. */
    void open(TailHome home) {
        homes.add(home);
    }

    /**
     * Returns a partition's reader. An event loop must have been registered with {@link #open}. Partitions of one log
     * shard are read on the same event loop, so that it handles that shard's replies together.
     */
    TailReader of(PartitionKey partition) {
        return readers.computeIfAbsent(partition, this::make);
    }

    private TailReader make(PartitionKey partition) {
        TailHome home = homes.get(partition.shard(shards) % homes.size());
        return new TailReader(home, partition, () -> readers.remove(partition));
    }
}
