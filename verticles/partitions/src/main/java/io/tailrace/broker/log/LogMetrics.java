// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

/** What log shards report about their work. Called on the threads of all shards: implementations only count. */
public interface LogMetrics {

    int LOCAL_DISK = -1;

    /** A group commit made what had been written durable. */
    default void synced(long nanos) {}

    /** One partition's part of a produce request was appended. */
    default void appended(int recordBytes) {}

    /** Producers waited in a shard until a replica had confirmed earlier records. The id may be {@link #LOCAL_DISK}. */
    default void delayed(int replicaId, long millis) {}

    /** Called about every two seconds by each shard. */
    default void tick() {}

    /** Returns true if a shard of this node has synced within the last second. Any thread. */
    default boolean hasRecentSyncs() {
        return false;
    }

    /** Counts nothing. */
    static LogMetrics none() {
        return new LogMetrics() {};
    }
}
