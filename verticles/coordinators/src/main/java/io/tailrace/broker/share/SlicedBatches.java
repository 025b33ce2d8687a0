// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.share.RecordKeys;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/** Unpacks what a read has found. Reads files, so it runs on a worker thread. */
final class SlicedBatches {

    private SlicedBatches() {}

    /** A copy of a part of a slice. */
    static ByteBuffer bytes(LogSlice slice, int from, int size) {
        ByteBuffer all = ByteBuffer.allocate(size);
        switch (slice) {
            case LogSlice.OfMemory memory ->
                all.put(0, memory.bytes(), memory.bytes().position() + from, size);
            case LogSlice.OfFile file -> {
                if (file.file().file().read(all, file.position() + from) != size) {
                    throw new IllegalStateException("a segment is shorter than its log says");
                }
                all.clear();
            }
        }
        return all;
    }

    /** Copies of all batches. */
    static MemoryRecords all(LogRead.Records found) {
        int size = found.slices().stream().mapToInt(LogSlice::sizeBytes).sum();
        ByteBuffer all = ByteBuffer.allocate(size);
        found.slices().forEach(slice -> slice.copyTo(all));
        return MemoryRecords.readableRecords(all.flip());
    }

    /** The keys of one batch. */
    static RecordKeys keys(ByteBuffer batch) {
        RecordKeys keys = new RecordKeys();
        for (RecordBatch each : MemoryRecords.readableRecords(batch).batches()) {
            try (CloseableIterator<Record> records = each.streamingIterator(BufferSupplier.NO_CACHING)) {
                while (records.hasNext()) {
                    Record record = records.next();
                    if (record.hasKey()) {
                        keys.add(record.offset(), hash(Utils.toArray(record.key())));
                    }
                }
            }
        }
        return keys;
    }

    /** Two hashes in one: keys that share it by chance wait for one another, and nothing worse. */
    private static long hash(byte[] key) {
        CRC32C other = new CRC32C();
        other.update(key);
        return (long) Utils.murmur2(key) << 32 | other.getValue();
    }
}
