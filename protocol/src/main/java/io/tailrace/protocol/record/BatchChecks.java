// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import static io.tailrace.protocol.record.BatchLayout.*;

import java.nio.ByteBuffer;

/**
 * Validates the bytes of a record batch before its fields are used. The checks return a verdict; they never throw or
 * allocate, whatever the bytes are.
 */
public final class BatchChecks {

    private static final int MAX_COMPRESSION_ID = 4;

    private BatchChecks() {}

    /**
     * Checks by length and magic that a whole v2 batch lies between {@code position} and {@code end}. It gives the
     * reason where {@link RecordBatchView#next} only returns false.
     */
    public static BatchVerdict framing(ByteBuffer buffer, int position, int end) {
        if (end - position < MAGIC_PREFIX_BYTES) {
            return BatchVerdict.TRUNCATED;
        }
        byte magic = buffer.get(position + MAGIC);
        if (magic == 0 || magic == 1) {
            return BatchVerdict.OLD_MAGIC;
        }
        if (magic != CURRENT_MAGIC) {
            return BatchVerdict.UNKNOWN_MAGIC;
        }
        int length = buffer.getInt(position + LENGTH);
        if (length < HEADER_BYTES - PREFIX_BYTES) {
            return BatchVerdict.BAD_LENGTH;
        }
        return length > end - position - PREFIX_BYTES ? BatchVerdict.TRUNCATED : BatchVerdict.VALID;
    }

    /**
     * Checks the magic, CRC-32C, compression type and record count. Every batch in a log must pass, even after
     * compaction.
     */
    public static BatchVerdict integrity(RecordBatchView batch) {
        byte magic = batch.magic();
        if (magic != CURRENT_MAGIC) {
            return magic == 0 || magic == 1 ? BatchVerdict.OLD_MAGIC : BatchVerdict.UNKNOWN_MAGIC;
        }
        if (batch.crc() != batch.computeCrc()) {
            return BatchVerdict.BAD_CRC;
        }
        if (batch.compressionId() > MAX_COMPRESSION_ID) {
            return BatchVerdict.UNKNOWN_COMPRESSION;
        }
        // Compaction removes records but keeps the delta, so the count may be lower, but never higher.
        boolean plausible = batch.lastOffsetDelta() >= 0
                && batch.recordCount() >= 0
                && batch.recordCount() <= batch.lastOffsetDelta() + 1L;
        return plausible ? BatchVerdict.VALID : BatchVerdict.BAD_COUNT;
    }

    /**
     * Checks the {@link #integrity}, and that the batch has records with consecutive offsets, as a producer's batch
     * must.
     */
    public static BatchVerdict produced(RecordBatchView batch) {
        BatchVerdict verdict = integrity(batch);
        if (verdict != BatchVerdict.VALID) {
            return verdict;
        }
        int count = batch.recordCount();
        return count > 0 && batch.lastOffsetDelta() == count - 1 ? BatchVerdict.VALID : BatchVerdict.BAD_COUNT;
    }
}
