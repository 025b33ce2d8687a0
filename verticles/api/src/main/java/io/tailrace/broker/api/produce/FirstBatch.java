// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.cluster.bus.BeginVerification;
import io.tailrace.cluster.bus.PartitionKey;
import java.nio.ByteBuffer;

/**
 * Reads a few header fields of a request's first batch, without validating it. The partition log validates everything.
 */
final class FirstBatch {

    static final int ZSTD = 4;

    private static final int LENGTH_AT = 8;
    private static final int ATTRIBUTES_AT = 21;
    private static final int CODEC_MASK = 7;
    private static final int TRANSACTIONAL_MASK = 0x10;

    private static final int PRODUCER_ID_AT = 43;
    private static final int PRODUCER_EPOCH_AT = 51;
    private static final int BASE_SEQUENCE_AT = 53;
    private static final int RECORD_COUNT_AT = 57;

    /** The size of the base offset and length fields, which a batch's length does not include. */
    private static final int LENGTH_OVERHEAD = 12;

    private FirstBatch() {}

    /** Returns the compression codec, or -1 if the header is truncated. */
    static int codec(ByteBuffer batches) {
        return batches.remaining() < ATTRIBUTES_AT + 2
                ? -1
                : batches.getShort(batches.position() + ATTRIBUTES_AT) & CODEC_MASK;
    }

    static boolean isTransactional(ByteBuffer batches) {
        return batches.remaining() >= ATTRIBUTES_AT + 2
                && (batches.getShort(batches.position() + ATTRIBUTES_AT) & TRANSACTIONAL_MASK) != 0;
    }

    /** Returns the producer id, epoch and sequence from the header; all -1 if the batch is not transactional. */
    static BeginVerification.Part producer(PartitionKey partition, ByteBuffer batches) {
        int at = batches.position();
        return batches.remaining() < BASE_SEQUENCE_AT + Integer.BYTES || !isTransactional(batches)
                ? new BeginVerification.Part(partition, -1, (short) -1, -1)
                : new BeginVerification.Part(
                        partition,
                        batches.getLong(at + PRODUCER_ID_AT),
                        batches.getShort(at + PRODUCER_EPOCH_AT),
                        batches.getInt(at + BASE_SEQUENCE_AT));
    }

    /** Returns the record count from the header, or 0 if the header is truncated. */
    static int recordCount(ByteBuffer batches) {
        return batches.remaining() < RECORD_COUNT_AT + Integer.BYTES
                ? 0
                : batches.getInt(batches.position() + RECORD_COUNT_AT);
    }

    /** Returns the producer's id, or -1 if the batch is not idempotent. */
    static long producerId(ByteBuffer batches) {
        return batches.remaining() < BASE_SEQUENCE_AT + Integer.BYTES
                ? -1
                : batches.getLong(batches.position() + PRODUCER_ID_AT);
    }

    /** Call this and {@link #baseSequence} only if the batch has a {@link #producerId}. */
    static short producerEpoch(ByteBuffer batches) {
        return batches.getShort(batches.position() + PRODUCER_EPOCH_AT);
    }

    static int baseSequence(ByteBuffer batches) {
        return batches.getInt(batches.position() + BASE_SEQUENCE_AT);
    }

    /** Returns true if more bytes follow the first batch. */
    static boolean isFollowed(ByteBuffer batches) {
        return batches.remaining() > LENGTH_OVERHEAD
                && batches.getInt(batches.position() + LENGTH_AT) + (long) LENGTH_OVERHEAD < batches.remaining();
    }
}
