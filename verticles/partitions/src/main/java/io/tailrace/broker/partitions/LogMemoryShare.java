// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

/**
 * Computes how many logs each shard keeps in memory. They have equal parts of the memory. With too few, a producer
 * that writes to many partitions causes a log to be loaded for every batch.
 */
public final class LogMemoryShare {

    /** The heap bytes used by a loaded log with one segment and one producer. */
    static final int LOG_BYTES = 3_500;

    private static final int MIN_LOGS = 500;

    /** The heap bytes used by one producer's state in a log. */
    static final int PRODUCER_BYTES = 350;

    private static final int MIN_PRODUCERS = 2_000;

    private LogMemoryShare() {}

    /**
     * Returns the number of logs that each shard may keep in memory.
     *
     * @param bytes the heap for the logs of all shards
     * @param shards the number of shards on the node, at least 1
     */
    public static int ofShard(long bytes, int shards) {
        return Math.clamp(bytes / LOG_BYTES / shards, MIN_LOGS, Integer.MAX_VALUE);
    }

    /**
     * Returns how many producer states a shard may keep if it keeps {@code logs} logs in memory. They may use a quarter
     * as much memory as the logs, that is, an eighth of the heap.
     */
    static int producersOfShard(int logs) {
        return producersIn((long) logs * LOG_BYTES / 4);
    }

    /** Returns how many producer states a shard may keep in this much heap. */
    static int producersIn(long bytes) {
        return Math.clamp(bytes / PRODUCER_BYTES, MIN_PRODUCERS, Integer.MAX_VALUE);
    }
}
