// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import java.nio.ByteBuffer;

/**
 * The intact batches at the start of a read from a log. The CRC does not cover a batch's length, base offset and leader
 * epoch, so these are checked against the neighbours: offsets rise and epochs never fall, even after compaction.
 *
 * @param sizeBytes the size of the batches before the damage
 * @param nextOffset the offset after those batches
 * @param damage describes the first fault; empty if there is none
 */
public record IntactBatches(int sizeBytes, long nextOffset, String damage) {

    /**
     * Checks the bytes from position to limit, and moves neither.
     *
     * @param fromOffset the first batch must end above this offset
     * @param endOffset no batch may end above this offset
     */
    public static IntactBatches of(ByteBuffer bytes, long fromOffset, long endOffset) {
        RecordBatchView batch = new RecordBatchView().over(bytes);
        int size = 0;
        long next = fromOffset;
        int sizeBeforeLast = 0;
        long nextBeforeLast = fromOffset;
        int epoch = Integer.MIN_VALUE;
        while (batch.next()) {
            BatchVerdict verdict = BatchChecks.integrity(batch);
            if (verdict != BatchVerdict.VALID) {
                return new IntactBatches(size, next, verdict.message());
            }
            if (batch.nextOffset() <= fromOffset || batch.nextOffset() > endOffset) {
                return new IntactBatches(size, next, "a batch has the impossible base offset " + batch.baseOffset());
            }
            if (size > 0 && (batch.baseOffset() < next || batch.partitionLeaderEpoch() < epoch)) {
                // Either of the two batches may be the damaged one.
                return new IntactBatches(sizeBeforeLast, nextBeforeLast, "offsets or leader epochs are out of order");
            }
            sizeBeforeLast = size;
            nextBeforeLast = next;
            size += batch.sizeInBytes();
            next = batch.nextOffset();
            epoch = batch.partitionLeaderEpoch();
        }
        return new IntactBatches(size, next, batch.hasRemainder() ? BatchVerdict.TRUNCATED.message() : "");
    }

    public boolean isDamaged() {
        return !damage.isEmpty();
    }
}
