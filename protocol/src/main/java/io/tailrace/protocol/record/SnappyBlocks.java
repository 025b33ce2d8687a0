// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.CompressionType;

/**
 * How much memory a batch compressed with Snappy takes to read. Snappy unpacks a block as a whole, into an array whose length the block itself states:
 * unchecked, a few random bytes claim two gigabytes of heap.
 *
 * <p>Producers write their records as one block (librdkafka), or as blocks with lengths in between and a header before them (Java).
 */
public final class SnappyBlocks {

    /** The densest that a block can be: three bytes that repeat 64. */
    private static final int MOST_EXPANSION = 22;

    private static final long MAGIC = 0x82_53_4e_41_50_50_59_00L;
    private static final int FIRST_OF_MAGIC = (int) (MAGIC >> 32);
    private static final int HEADER_BYTES = 16;

    private SnappyBlocks() {}

    /**
     * The size of the largest block when it is unpacked; 0 if the batch is not compressed with Snappy.
     *
     * @throws CorruptRecordException a block claims more than its bytes can hold
     */
    public static int largestBytes(RecordBatchView batch) {
        if (batch.compressionId() != CompressionType.SNAPPY.id) {
            return 0;
        }
        return largestBytes(batch.slice().position(BatchLayout.HEADER_BYTES));
    }

    /**
     * Returns the unpacked size of the largest block in the remaining bytes of {@code compressed}.
     *
     * @throws CorruptRecordException a block claims more than its bytes can hold
     */
    public static int largestBytes(ByteBuffer compressed) {
        ByteBuffer bytes = compressed.slice();
        if (bytes.remaining() < HEADER_BYTES || bytes.getLong(bytes.position()) != MAGIC) {
            return unpackedBytes(bytes, bytes.remaining());
        }
        int largest = 0;
        while (bytes.remaining() >= Integer.BYTES) {
            int length = bytes.getInt();
            if (length == FIRST_OF_MAGIC) {
                // A header, at the beginning or where one stream was put behind another.
                skip(bytes, HEADER_BYTES - Integer.BYTES);
            } else {
                largest = Math.max(largest, unpackedBytes(bytes, length));
                skip(bytes, length);
            }
        }
        return largest;
    }

    /**
     * Call this before kafka-clients reads an unchecked batch.
     *
     * @throws CorruptRecordException a block claims more than its bytes can hold
     */
    public static void check(RecordBatchView batch) {
        int unused = largestBytes(batch);
    }

    private static void skip(ByteBuffer bytes, int count) {
        if (count < 0 || count > bytes.remaining()) {
            throw new CorruptRecordException(
                    "a Snappy block of " + count + " bytes where " + bytes.remaining() + " are left");
        }
        bytes.position(bytes.position() + count);
    }

    /** What the block of so many bytes says of itself: a number in groups of seven bits, the lowest first. */
    private static int unpackedBytes(ByteBuffer bytes, int length) {
        long unpacked = 0;
        int end = bytes.position() + Math.min(length, bytes.remaining());
        int shift = 0;
        for (int at = bytes.position(); at < end && shift < Integer.SIZE; at++, shift += 7) {
            byte next = bytes.get(at);
            unpacked |= (next & 0x7fL) << shift;
            if (next >= 0) {
                if (unpacked > (long) MOST_EXPANSION * length) {
                    break;
                }
                return (int) unpacked;
            }
        }
        throw new CorruptRecordException("a Snappy block of " + length + " bytes claims to hold " + unpacked);
    }
}
