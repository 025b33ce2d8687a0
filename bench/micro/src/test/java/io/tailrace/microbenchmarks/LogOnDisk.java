// SPDX-License-Identifier: Apache-2.0
package io.tailrace.microbenchmarks;

import io.tailrace.log.AppendOrigin;
import io.tailrace.log.AppendResult;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogDirectories;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.ShardLogConfig;
import io.tailrace.log.SyncTicket;
import io.tailrace.log.TurnEnd;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.producer.TransactionTerms;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** One partition's log on this machine's disk, in a folder that goes when it is closed. */
final class LogOnDisk implements AutoCloseable {

    private final Path folder;
    private final ShardLog shard;
    private final PartitionLog log;

    /** @param synced whether each batch is synced before it counts */
    LogOnDisk(boolean synced) throws IOException {
        Path below = Path.of("target").toAbsolutePath();
        folder = Files.createTempDirectory(Files.createDirectories(below), "log-");
        LogConfig config = LogConfig.from(Map.of("flush.messages", synced ? "1" : Long.toString(Long.MAX_VALUE)));
        LogDirectories directories = LogDirectories.open(new RealDisk(), List.of(folder));
        shard = ShardLog.open(directories, ShardLogConfig.of(0), partition -> true, config, RecordBatches.TIMESTAMP);
        log = shard.create(new TopicPartition("t", 0), Uuid.ONE_UUID, config, RecordBatches.TIMESTAMP);
    }

    PartitionLog log() {
        return log;
    }

    /** One turn of a shard with one batch. The batch is written as it is, with its place in the log. */
    long append(ByteBuffer batch) {
        AppendResult result =
                log.append(batch.duplicate(), 0, AppendOrigin.CLIENT, TransactionTerms.NONE, RecordBatches.TIMESTAMP);
        if (!(result instanceof AppendResult.Appended)) {
            throw new IllegalStateException("not appended: " + result);
        }
        TurnEnd end = shard.endTurn(RecordBatches.TIMESTAMP);
        if (!end.failures().isEmpty()) {
            throw new IllegalStateException("not written: " + end.failures());
        }
        finish(end.ticket());
        finish(shard.backgroundTicket());
        return log.durableEndOffset();
    }

    private void finish(SyncTicket ticket) {
        if (!ticket.isEmpty()) {
            ticket.sync();
            shard.onSynced(ticket);
        }
    }

    @Override
    public void close() throws IOException {
        shard.close();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
