// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

/** Receives the metrics of log shards. All shards call it on their threads, so implementations must only count. */
public interface LogMetrics {

    int LOCAL_DISK = -1;

    /** Reports the duration of a group commit's sync. */
    default void synced(long nanos) {}

    /** Reports that one partition's part of a produce request was appended. */
    default void appended(int recordBytes) {}

    /**
     * Reports that producers waited until a replica had confirmed earlier records. The id may be {@link #LOCAL_DISK}.
     */
    default void delayed(int replicaId, long millis) {}

    /** Producers disconnected while this many of their requests waited for back-pressure. */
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
