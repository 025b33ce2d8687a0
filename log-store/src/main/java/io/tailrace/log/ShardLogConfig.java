// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.segment.FileRoom;

/**
 * Settings shared by all logs of a shard.
 *
 * @param shard the zero-based index of the shard, used in its file names
 * @param maxOpenFiles the size of the LRU cache of open segment and index files
 * @param maxLogsInMemory the maximum number of loaded logs; the limit is lower if there are many unloaded logs
 * @param minFreeBytes with less free space in a log directory, producers get a retriable error; fetches continue
 * @param checkpointIntervalMs how often recovery points are written, which bounds the work of crash recovery
 * @param producers the limits of the producer state
 * @param journal selects the appends that go through the journal
 * @param room the preallocation of active segments
 */
public record ShardLogConfig(
        int shard,
        int maxOpenFiles,
        int maxLogsInMemory,
        long minFreeBytes,
        long checkpointIntervalMs,
        ProducerLimits producers,
        JournalPolicy journal,
        FileRoom room) {

    public static final int DEFAULT_MAX_OPEN_FILES = 512;
    public static final int DEFAULT_MAX_LOGS_IN_MEMORY = 10_000;
    public static final long DEFAULT_MIN_FREE_BYTES = 64L << 20;
    public static final long DEFAULT_CHECKPOINT_INTERVAL_MS = 60_000;

    public ShardLogConfig {
        if (shard < 0 || maxOpenFiles < 1 || maxLogsInMemory < 0 || minFreeBytes < 0 || checkpointIntervalMs < 1) {
            throw new IllegalArgumentException("a number is out of range");
        }
    }

    /** Uses the default journal policy and preallocation. */
    public ShardLogConfig(
            int shard,
            int maxOpenFiles,
            int maxLogsInMemory,
            long minFreeBytes,
            long checkpointIntervalMs,
            ProducerLimits producers) {
        this(
                shard,
                maxOpenFiles,
                maxLogsInMemory,
                minFreeBytes,
                checkpointIntervalMs,
                producers,
                JournalPolicy.DEFAULT,
                FileRoom.DEFAULT);
    }

    public static ShardLogConfig of(int shard) {
        return new ShardLogConfig(
                shard,
                DEFAULT_MAX_OPEN_FILES,
                DEFAULT_MAX_LOGS_IN_MEMORY,
                DEFAULT_MIN_FREE_BYTES,
                DEFAULT_CHECKPOINT_INTERVAL_MS,
                ProducerLimits.DEFAULT);
    }
}
