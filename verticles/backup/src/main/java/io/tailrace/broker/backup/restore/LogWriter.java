// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.AppendResult;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.ShardLogConfig;
import io.tailrace.log.TurnEnd;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.producer.TransactionTerms;
import java.io.IOException;

/** Writes restored partitions through the log store, as a follower would, so that indexes, epochs and producers are complete. Not thread-safe. */
final class LogWriter implements AutoCloseable {

    /** Logs are synced only when the writer closes. */
    private static final LogConfig.FlushConfig NO_FLUSH = new LogConfig.FlushConfig(Long.MAX_VALUE, Long.MAX_VALUE);

    private static final int ANY_EPOCH = -1;

    private final ShardLog shard;
    private int written;

    LogWriter(LogDirectories directories, int number) {
        this.shard = ShardLog.open(
                directories, ShardLogConfig.of(number), none -> false, LogConfig.DEFAULT, System.currentTimeMillis());
    }

    /** Passes the batches of a partition to a sink, and returns the number of transactions that were aborted. */
    interface BatchSource {
        int readInto(RestoredBatches.BatchSink sink) throws IOException;
    }

    /** Writes one partition's log. Returns the number of open transactions that were aborted. */
    int write(PartitionKey partition, PartitionCopy copy, LogConfig config, BatchSource source) throws IOException {
        shard.makeRoom(written++);
        PartitionLog log = shard.create(
                partition.topicPartition(),
                partition.topicId(),
                config.withFlush(NO_FLUSH),
                System.currentTimeMillis());
        int aborted = source.readInto(batches -> {
            startAt(log, Math.min(copy.start(), batches.getLong(0)));
            AppendResult result = log.append(
                    batches, ANY_EPOCH, AppendOrigin.REPLICATION, TransactionTerms.NONE, System.currentTimeMillis());
            if (result instanceof AppendResult.Rejected rejected) {
                throw new IOException(rejected.error() + ": " + rejected.message());
            }
            endTurn();
            log.onHighWatermark(log.logEndOffset());
        });
        startAt(log, copy.start());
        if (copy.start() > log.logStartOffset()) {
            log.advanceLogStart(copy.start());
        }
        endTurn();
        return aborted;
    }

    private static void startAt(PartitionLog log, long offset) {
        if (log.logEndOffset() == 0 && offset > 0) {
            log.truncateFullyAndStartAt(offset);
        }
    }

    private void endTurn() {
        TurnEnd end = shard.endTurn(System.currentTimeMillis());
        if (!end.ticket().isEmpty()) {
            try {
                end.ticket().sync();
                shard.onSynced(end.ticket());
            } catch (StorageException failed) {
                shard.onSyncFailed(end.ticket(), failed);
                throw failed;
            }
        }
        if (!end.failures().isEmpty()) {
            throw end.failures().getFirst().cause();
        }
    }

    /** Syncs all logs. */
    @Override
    public void close() throws IOException {
        shard.close();
        for (PartitionLog log : shard.partitions()) {
            if (!log.isOnline() || log.durableEndOffset() != log.logEndOffset()) {
                throw new IOException(log.topicPartition() + " could not be written: "
                        + log.offlineReason().orElse("it is not synced"));
            }
        }
    }
}
