// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.protocol.record.BoundedRecords;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.RecordView;
import java.nio.ByteBuffer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Reads the keys of record batches, and decompresses the batches if necessary. Not thread-safe. */
final class BatchKeys implements AutoCloseable {

    /** Receives keys in offset order. */
    @FunctionalInterface
    interface Visitor {

        /** Receives the key that has this position and length in a buffer. Returns false to stop. */
        boolean visit(ByteBuffer buffer, int position, int length, long offset);
    }

    private final BufferSupplier buffers = BufferSupplier.create();
    private final int maxRecordBytes;

    /** @param maxRecordBytes the maximum decompressed size of a record; the value of a larger record is skipped */
    BatchKeys(int maxRecordBytes) {
        this.maxRecordBytes = maxRecordBytes;
    }

    /** Visits the records of the current batch that have a key, except for transaction markers. Returns false if the visitor stopped. */
    boolean forEach(RecordBatchView batch, Visitor visitor) {
        if (batch.isControl()) {
            return true;
        }
        try {
            return batch.isCompressed() ? forEachCompressed(batch, visitor) : forEachUncompressed(batch, visitor);
        } catch (InvalidRecordException unreadable) {
            // Readers cannot get past this record either, and they report it.
            return true;
        }
    }

    private static boolean forEachUncompressed(RecordBatchView batch, Visitor visitor) {
        for (RecordView record = new RecordView(batch); record.next(); ) {
            if (record.keyLength() >= 0
                    && !visitor.visit(batch.buffer(), record.keyPosition(), record.keyLength(), record.offset())) {
                return false;
            }
        }
        return true;
    }

    private boolean forEachCompressed(RecordBatchView view, Visitor visitor) {
        try (BoundedRecords records = new BoundedRecords(view, buffers, maxRecordBytes)) {
            while (records.hasNext()) {
                Record record = records.next();
                ByteBuffer key = record.key();
                if (key != null && !visitor.visit(key, key.position(), key.remaining(), record.offset())) {
                    return false;
                }
            }
        }
        return true;
    }

    @Override
    public void close() {
        buffers.close();
    }
}
