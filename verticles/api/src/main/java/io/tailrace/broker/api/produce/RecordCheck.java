// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.log.append.RecordInspector;
import io.tailrace.log.append.RecordReader;
import io.tailrace.log.append.RecordReader.Outcome;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.SnappyBlocks;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.jspecify.annotations.Nullable;

/**
 * Whether consumers could read what a producer sent.
 *
 * <p>The check runs before the batch reaches its shard, which all producers share. It runs on the connection's event loop if it
 * takes microseconds, else on a worker. Requests of one connection keep their order. Safe from any thread.
 */
final class RecordCheck {

    /** The most records without compression, and compressed bytes, that an event loop reads in a request; and what they may be when decompressed. */
    private static final int LIGHT_RECORDS = 4_000;

    private static final int LIGHT_COMPRESSED_BYTES = 4_096;
    static final long LIGHT_BYTES = 1 << 16;

    /** A gigabyte of repetition is the work of half a second, and has room in a batch of ordinary size. */
    static final long MOST_BYTES = 1L << 30;

    /** What a batch of ordinary size may hold as one block of Snappy. */
    private static final int LARGE_BLOCK_BYTES = 1 << 20;

    /** Held while a larger one is read: one at a time is in memory, however many workers read. */
    private static final Object LARGE_BLOCK = new Object();

    /** Idle readers; at most as many as there were concurrent threads. */
    private final Queue<RecordReader> idle = new ConcurrentLinkedQueue<>();

    /** What it takes to read a batch, as a share of what an event loop may do for a request. */
    static double weight(ByteBuffer batches) {
        return FirstBatch.codec(batches) == 0
                ? FirstBatch.recordCount(batches) / (double) LIGHT_RECORDS
                : batches.remaining() / (double) LIGHT_COMPRESSED_BYTES;
    }

    /**
     * Reads a batch, up to so many decompressed bytes.
     *
     * @return null if the batch is incomplete or corrupt; the log reports that
     */
    @Nullable
    Outcome read(ByteBuffer batches, long mostBytes, @Nullable RecordInspector inspector) {
        if (BatchChecks.framing(batches, batches.position(), batches.limit()) != BatchVerdict.VALID) {
            return null;
        }
        RecordBatchView view = new RecordBatchView().at(batches, batches.position());
        if (view.isControl() || FirstBatch.codec(batches) > FirstBatch.ZSTD) {
            return null;
        }
        RecordReader free = idle.poll();
        RecordReader reader = free == null ? new RecordReader() : free;
        Outcome outcome = hasLargeBlock(view)
                ? readInTurn(reader, batches, mostBytes, inspector)
                : reader.read(batches, mostBytes, inspector);
        idle.add(reader);
        return outcome instanceof Outcome.Unreadable && view.crc() != view.computeCrc() ? null : outcome;
    }

    private static Outcome readInTurn(
            RecordReader reader, ByteBuffer batches, long mostBytes, @Nullable RecordInspector inspector) {
        synchronized (LARGE_BLOCK) {
            return reader.read(batches, mostBytes, inspector);
        }
    }

    private static boolean hasLargeBlock(RecordBatchView batch) {
        try {
            return SnappyBlocks.largestBytes(batch) > LARGE_BLOCK_BYTES;
        } catch (CorruptRecordException e) {
            return false; // the reader finds it too, and says so
        }
    }
}
