// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.bus.Bus;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.log.LogRead;
import io.tailrace.log.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.protocol.Errors;

/** Reads the logs of this node through their shards. Only one thread may use it. An interrupt of that thread would close the log's file. */
final class ShardLogs implements LeaderLogs {

    private final Bus bus;
    private final LostRecords lost;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    ShardLogs(Bus bus, LostRecords lost) {
        this.lost = lost;
        this.bus = bus;
    }

    @Override
    public Optional<MissingRange> lost(PartitionKey partition, long offset) {
        return lost.at(partition, offset);
    }

    /** The shard checks the batches itself, because only it knows whether they came from its disk. */
    @Override
    public void reportCorrupt(Read.Part part) throws IOException {
        read(part, true);
    }

    @Override
    public Fetched read(Read.Part part) throws IOException {
        return read(part, false);
    }

    private Fetched read(Read.Part part, boolean isChecked) throws IOException {
        // LOG_END keeps the read from being counted as client traffic.
        Read read = new Read(
                Isolation.LOG_END, 0, new ReadGate(0), new ByteBudget(Math.max(0, part.maxBytes())), List.of(part));
        Read.Result result;
        try {
            result = bus.ask(bus.shardOf(part.partition()), isChecked ? read.checked() : read)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join()
                    .results()
                    .getFirst();
        } catch (CompletionException unreachable) {
            throw new IOException("the log of " + part.partition().topicPartition() + " is not available", unreachable);
        }
        LogRead.Records records = result.records();
        try {
            if (records.sizeBytes() > buffer.capacity()) {
                buffer = ByteBuffer.allocateDirect(Math.max(records.sizeBytes(), part.maxBytes()));
            }
            buffer.clear();
            records.slices().forEach(slice -> slice.copyTo(buffer));
            Errors error = result.diverging() == null ? result.error() : Errors.OFFSET_OUT_OF_RANGE;
            return new Fetched(error, buffer.flip(), result.highWatermark(), result.aborted());
        } catch (StorageException failed) {
            return new Fetched(Errors.KAFKA_STORAGE_ERROR, buffer.limit(0), -1);
        } finally {
            records.release();
        }
    }
}
