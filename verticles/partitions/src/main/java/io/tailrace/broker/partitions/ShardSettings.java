// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.ShardLogConfig;
import io.tailrace.log.producer.ProducerLimits;

/**
 * The configuration of log shards.
 *
 * @param maxOpenFiles the number of segment and index files that each shard keeps open
 * @param maxLogsInMemory the number of logs that each shard keeps in memory
 * @param minFreeBytes with less free space in a log directory, producers get a retriable error
 * @param retentionCheckMs how often to check for old segments
 * @param producerIdExpirationMs a partition forgets a producer that is idle for this long
 * @param replicaLagMaxMs {@code replica.lag.time.max.ms}: a follower that was not caught up for this long is out of
 *     sync
 * @param followersServe true if consumers read from followers (KIP-392), which then get each new high watermark at once
 */
public record ShardSettings(
        int nodeId,
        int maxOpenFiles,
        int maxLogsInMemory,
        long minFreeBytes,
        long retentionCheckMs,
        long producerIdExpirationMs,
        long replicaLagMaxMs,
        boolean followersServe) {

    ShardLogConfig config(int shard) {
        return new ShardLogConfig(
                shard,
                maxOpenFiles,
                maxLogsInMemory,
                minFreeBytes,
                ShardLogConfig.DEFAULT_CHECKPOINT_INTERVAL_MS,
                new ProducerLimits(producerIdExpirationMs, true, LogMemoryShare.producersOfShard(maxLogsInMemory)));
    }
}
