// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Batches that were downloaded from the remote store into a local file, starting at position 0. With the table, a shard
 * can select the byte range for a response without reading the file.
 *
 * @param file the receiver must release it
 * @param table the offsets and size of each batch, as {@link #tableOf} returns them
 * @param aborted at least the aborted transactions that overlap the batches, sorted by first offset
 */
public record RemoteBatches(SharedFile file, ByteBuffer table, List<AbortedTransaction> aborted) {
    private static final int END_OFFSET = Long.BYTES;
    private static final int SIZE = 2 * Long.BYTES;
    private static final int ENTRY_BYTES = SIZE + Integer.BYTES;

    /** Returns base offset, end offset and size of each batch. */
    public static ByteBuffer tableOf(ByteBuffer batches) {
        RecordBatchView batch = new RecordBatchView().over(batches);
        int count = 0;
        while (batch.next()) {
            count++;
        }
        ByteBuffer table = ByteBuffer.allocate(count * ENTRY_BYTES);
        batch.over(batches);
        while (batch.next()) {
            table.putLong(batch.baseOffset()).putLong(batch.nextOffset()).putInt(batch.sizeInBytes());
        }
        return table.flip();
    }

    /** Returns the table of a single batch. It needs only the batch's header. */
    public static ByteBuffer tableOf(RecordBatchView batch) {
        return ByteBuffer.allocate(ENTRY_BYTES)
                .putLong(batch.baseOffset())
                .putLong(batch.nextOffset())
                .putInt(batch.sizeInBytes())
                .flip();
    }

    /**
     * Returns the downloaded batches from {@code offset} on, with the same limits as
     * {@link io.tailrace.log.PartitionLog#read}.
     */
    public LogRead.Records read(long offset, int maxBytes, long toExclusive, boolean atLeastOneBatch) {
        int first = 0;
        int position = 0;
        for (; first < table.limit() && table.getLong(first + END_OFFSET) <= offset; first += ENTRY_BYTES) {
            position += table.getInt(first + SIZE);
        }
        int bytes = 0;
        long endOffset = offset;
        for (int at = first; at < table.limit() && table.getLong(at + END_OFFSET) <= toExclusive; at += ENTRY_BYTES) {
            int size = table.getInt(at + SIZE);
            if (size > maxBytes - bytes && !(atLeastOneBatch && at == first)) {
                break;
            }
            bytes += size;
            endOffset = table.getLong(at + END_OFFSET);
        }
        return bytes == 0
                ? LogRead.Records.empty(offset)
                : new LogRead.Records(
                        List.of(new LogSlice.OfFile(file.retain(), position, bytes)),
                        bytes,
                        table.getLong(first),
                        endOffset);
    }

    List<AbortedTransaction> abortedTransactions(long fromInclusive, long toExclusive) {
        return aborted.stream()
                .filter(it -> it.lastOffset() >= fromInclusive && it.firstOffset() < toExclusive)
                .toList();
    }
}
