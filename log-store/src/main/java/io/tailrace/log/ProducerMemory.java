// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.producer.Eviction;
import io.tailrace.log.producer.ProducerLimits;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Limits the total number of idempotent producers whose state the logs of a shard keep, loaded or not. Above the limit,
 * the producers that have been idle longest are evicted. An evicted producer can keep writing, but a retry of one of
 * its earlier batches is no longer detected as a duplicate.
 */
public final class ProducerMemory {

    private final ProducerLimits limits;

    /** The logs that hold the state of at least one producer. */
    private final Set<LogState> logs = new LinkedHashSet<>();

    private long size;
    private int maxSize;
    private long evictAbove;
    private long evicted;
    private long lastCutoffMs;

    ProducerMemory(ProducerLimits limits) {
        this.limits = limits;
        this.maxSize = limits.maxProducers();
    }

    /** Returns the number of remembered producers; a producer counts once for each log. */
    public long size() {
        return size;
    }

    public int maxSize() {
        return maxSize;
    }

    /**
     * Lowers the limit while other uses need the memory, or raises it again up to the configured one. It never falls
     * below the current size, and only a new producer causes an eviction.
     */
    public void limitTo(int producers) {
        maxSize = (int) Math.min(limits.maxProducers(), Math.max(Math.min(size, maxSize), producers));
    }

    /** Returns how many producers were evicted since the shard was opened. */
    public long evicted() {
        return evicted;
    }

    /** Returns the time of the last write of the most recently active producer that the last eviction removed. */
    public long lastCutoffMs() {
        return lastCutoffMs;
    }

    /**
     * Records that a log's number of producers has changed, and evicts producers if the shard is now above its limit.
     */
    void update(LogState log, int before, int after) {
        size += after - before;
        if (after == 0) {
            logs.remove(log);
        } else if (before == 0) {
            logs.add(log);
        }
        if (after > before && size > Math.max(maxSize, evictAbove)) {
            evict();
        }
    }

    private void evict() {
        long retained = (long) limits.retainedProducers() * maxSize / limits.maxProducers();
        Eviction eviction = new Eviction(logs.stream().flatMapToLong(LogState::evictableWritesMs), size - retained);
        List.copyOf(logs).forEach(log -> log.evictProducers(eviction));
        evicted += eviction.count();
        lastCutoffMs = eviction.count() == 0 ? lastCutoffMs : eviction.cutoffMs();
        // Producers with open transactions cannot be evicted, so the count may still be above the limit. To avoid a
        // scan at every append, let it grow by a quarter before the next eviction.
        evictAbove = size * 5 / 4;
    }
}
