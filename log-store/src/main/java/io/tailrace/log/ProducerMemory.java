// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.producer.Eviction;
import io.tailrace.log.producer.ProducerLimits;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Bounds the producers that the logs of a shard remember, loaded or not. Above the limit, the longest idle producers of all
 * logs are evicted. An evicted producer may go on writing, but a retry of a batch from before is no longer recognized.
 */
public final class ProducerMemory {

    private final ProducerLimits limits;

    /** The logs that remember a producer. */
    private final Set<LogState> logs = new LinkedHashSet<>();

    private long size;
    private long evictAbove;
    private long evicted;
    private long lastCutoffMs;

    ProducerMemory(ProducerLimits limits) {
        this.limits = limits;
        this.evictAbove = limits.maxProducers();
    }

    /** Returns the number of remembered producers; a producer counts once for each log. */
    public long size() {
        return size;
    }

    public int maxSize() {
        return limits.maxProducers();
    }

    /** Returns how many producers were evicted since the shard was opened. */
    public long evicted() {
        return evicted;
    }

    /** Returns the cutoff of the last eviction: the latest last-write time among the producers that it evicted. */
    public long lastCutoffMs() {
        return lastCutoffMs;
    }

    /** Notes that a log remembers {@code after} producers instead of {@code before}. */
    void update(LogState log, int before, int after) {
        size += after - before;
        if (after == 0) {
            logs.remove(log);
        } else if (before == 0) {
            logs.add(log);
        }
        if (after > before && size > evictAbove) {
            evict();
        }
    }

    private void evict() {
        Eviction eviction = new Eviction(
                logs.stream().flatMapToLong(LogState::evictableWritesMs), size - limits.retainedProducers());
        List.copyOf(logs).forEach(log -> log.evictProducers(eviction));
        evicted += eviction.count();
        lastCutoffMs = eviction.count() == 0 ? lastCutoffMs : eviction.cutoffMs();
        // Producers with open transactions cannot be evicted and may keep the size above the limit. Let it grow by a
        // quarter before trying again.
        evictAbove = Math.max(limits.maxProducers(), size * 5 / 4);
    }
}
