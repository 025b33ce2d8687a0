// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.record;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.CompressionType;

/**
 * Determines how much memory the decompression of a Snappy batch needs. Snappy allocates an array of the length that
 * each block declares, so without a check a few random bytes can claim two gigabytes of heap.
 *
 * <p>librdkafka writes the records as one block. Java's client writes a header, and then blocks with length prefixes.
 */
public final class SnappyBlocks {

    /** Snappy's highest compression ratio: three bytes can encode a copy of 64. */
    private static final int MAX_EXPANSION = 22;

    private static final long MAGIC = 0x82_53_4e_41_50_50_59_00L;
    private static final int FIRST_OF_MAGIC = (int) (MAGIC >> 32);
    private static final int HEADER_BYTES = 16;

    private SnappyBlocks() {}

    /**
     * Returns the decompressed size of the largest block, or 0 if the batch does not use Snappy.
     *
     * @throws CorruptRecordException if a block declares more than its bytes can encode
     */
    public static int largestBytes(RecordBatchView batch) {
        if (batch.compressionId() != CompressionType.SNAPPY.id) {
            return 0;
        }
        return largestBytes(batch.slice().position(BatchLayout.HEADER_BYTES));
    }

    /**
     * Returns the decompressed size of the largest block in the remaining bytes of {@code compressed}.
     *
     * @throws CorruptRecordException if a block declares more than its bytes can encode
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
                // A stream header, at the start or between concatenated streams.
                skip(bytes, HEADER_BYTES - Integer.BYTES);
            } else {
                largest = Math.max(largest, unpackedBytes(bytes, length));
                skip(bytes, length);
            }
        }
        return largest;
    }

    /**
     * Validates the declared block sizes. Call it before kafka-clients reads an untrusted batch.
     *
     * @throws CorruptRecordException if a block declares more than its bytes can encode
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

    /** Reads and validates the decompressed size that a block of this length declares in its leading varint. */
    private static int unpackedBytes(ByteBuffer bytes, int length) {
        long unpacked = 0;
        int end = bytes.position() + Math.min(length, bytes.remaining());
        int shift = 0;
        for (int at = bytes.position(); at < end && shift < Integer.SIZE; at++, shift += 7) {
            byte next = bytes.get(at);
            unpacked |= (next & 0x7fL) << shift;
            if (next >= 0) {
                if (unpacked > (long) MAX_EXPANSION * length) {
                    break;
                }
                return (int) unpacked;
            }
        }
        throw new CorruptRecordException("a Snappy block of " + length + " bytes claims to hold " + unpacked);
    }
}
