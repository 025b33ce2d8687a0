// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

/**
 * Receives the metrics of log shards. All shards call it on their own threads, so implementations must be thread-safe
 * and must not block.
 */
public interface LogMetrics {

    int LOCAL_DISK = -1;

    /** Reports the duration of a group commit's sync. */
    default void synced(long nanos) {}

    /** Reports that the batches of a produce request for one partition were appended. */
    default void appended(int recordBytes) {}

    /**
     * Reports the time for which producers were held back, because a replica had too many unconfirmed bytes.
     * {@code replicaId} is a node id, or {@link #LOCAL_DISK} for this node's own syncs.
     */
    default void delayed(int replicaId, long millis) {}

    /**
     * Reports the number of produce requests that were dropped because their connection closed while they were held
     * back by back-pressure.
     */
    default void cancelled(int requests) {}

    /** Called about every two seconds by each shard. */
    default void tick() {}

    /** Returns true if a shard of this node has synced within the last second. Thread-safe. */
    default boolean hasRecentSyncs() {
        return false;
    }

    /** Returns an instance that counts nothing. */
    static LogMetrics none() {
        return new LogMetrics() {};
    }
}
