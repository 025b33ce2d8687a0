// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The consecutive batches of one partition whose producers wait for followers. They are still in the frames of their
 * requests, and were checked at the append. So followers get them without a read from the file and a second CRC.
 *
 * <p>A batch must be removed before its request is answered, because the response releases the frame. Only the shard's
 * thread uses this class.
 */
final class ProducedBatches {

    /** The memory of one request. */
    interface Frame {

        /** Keeps the memory valid until the returned task has run, which any thread may do once. */
        Runnable lend();
    }

    private record Batch(long baseOffset, long endOffset, ByteBuffer bytes, Frame frame) {}

    /** Null while there is no batch, because most partitions are idle. */
    private @Nullable ArrayDeque<Batch> batches;

    /** @param bytes the batch as the log has it */
    void add(long baseOffset, long endOffset, ByteBuffer bytes, Frame frame) {
        if (batches == null || batches.getLast().endOffset != baseOffset) {
            batches = new ArrayDeque<>();
        }
        batches.add(new Batch(baseOffset, endOffset, bytes, frame));
    }

    void removeCommitted(long highWatermark) {
        while (batches != null && batches.getFirst().endOffset <= highWatermark) {
            batches.removeFirst();
            if (batches.isEmpty()) {
                clear();
            }
        }
    }

    void clear() {
        batches = null;
    }

    /** Reads like {@link io.tailrace.log.PartitionLog#read}. Returns null if the log could return other batches, or none. */
    LogRead.@Nullable Records read(long offset, int maxBytes, long toExclusive, boolean atLeastOneBatch) {
        if (batches == null || offset < batches.getFirst().baseOffset || batches.getLast().endOffset < toExclusive) {
            return null;
        }
        List<LogSlice> slices = new ArrayList<>();
        int sizeBytes = 0;
        long endOffset = offset;
        for (Batch batch : batches) {
            if (batch.endOffset <= offset) {
                continue;
            }
            boolean fits = batch.bytes.remaining() <= maxBytes - sizeBytes || (atLeastOneBatch && slices.isEmpty());
            if (!fits || batch.baseOffset != endOffset || batch.endOffset > toExclusive) {
                break;
            }
            slices.add(new LogSlice.OfMemory(batch.bytes.duplicate(), batch.frame.lend(), true));
            sizeBytes += batch.bytes.remaining();
            endOffset = batch.endOffset;
        }
        return slices.isEmpty() ? null : new LogRead.Records(slices, sizeBytes, offset, endOffset);
    }
}
