// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.share.RecordKeys;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.append.RecordCursor;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies and decodes the result of a read. It reads files, so it runs on a worker thread. */
final class SlicedBatches {

    private static final Logger LOG = LoggerFactory.getLogger(SlicedBatches.class);

    private SlicedBatches() {}

    /** Returns a copy of a part of a slice. */
    static ByteBuffer bytes(LogSlice slice, int from, int size) {
        ByteBuffer all = ByteBuffer.allocate(size);
        switch (slice) {
            case LogSlice.OfMemory memory ->
                all.put(0, memory.bytes(), memory.bytes().position() + from, size);
            case LogSlice.OfFile file -> {
                if (file.file().file().read(all, file.position() + from) != size) {
                    throw new IllegalStateException("unexpected end of a segment");
                }
                all.clear();
            }
        }
        return all;
    }

    /** Returns a copy of all batches. */
    static MemoryRecords all(LogRead.Records found) {
        int size = found.slices().stream().mapToInt(LogSlice::sizeBytes).sum();
        ByteBuffer all = ByteBuffer.allocate(size);
        found.slices().forEach(slice -> slice.copyTo(all));
        return MemoryRecords.readableRecords(all.flip());
    }

    /** Returns the keys of one batch. Records that cannot be read count as records without a key. */
    static RecordKeys keys(ByteBuffer batch) {
        RecordKeys keys = new RecordKeys();
        try (RecordCursor record = new RecordCursor(BufferSupplier.NO_CACHING)) {
            record.open(new RecordBatchView().at(batch, batch.position()));
            while (record.next()) {
                record.readKey();
                if (record.hasKey()) {
                    keys.add(record.offset(), hash(Utils.toArray(record.key())));
                }
            }
        } catch (KafkaException malformed) {
            LOG.debug("cannot read all keys of a batch; its consumer will report it", malformed);
        }
        return keys;
    }

    /**
     * Returns a 64-bit hash of a key. A collision is harmless: records with the two keys are only delivered one after
     * the other.
     */
    private static long hash(byte[] key) {
        CRC32C other = new CRC32C();
        other.update(key);
        return (long) Utils.murmur2(key) << 32 | other.getValue();
    }
}
