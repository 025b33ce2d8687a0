// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import org.apache.kafka.common.errors.RecordTooLargeException;

/**
 * Limits on decompressing a batch on the shard's thread, which all producers share. A few kilobytes can decompress to gigabytes.
 *
 * <p>There is no limit to the ratio: sparse bitmaps and empty tables are nearly nothing when compressed, and data like any other.
 *
 * @param maxBytes of all records of a batch together
 * @param maxHeldBytes of what has to be in memory as a whole: a record that is rewritten, a block that its codec unpacks at once
 */
public record DecompressionLimits(long maxBytes, int maxHeldBytes) {

    /** A gigabyte of repetition is half a second of work; of memory a record gets no more than an eighth. */
    public static final DecompressionLimits DEFAULT =
            new DecompressionLimits(1L << 30, Math.clamp(Runtime.getRuntime().maxMemory() / 8, 16 << 20, 1 << 30));

    public DecompressionLimits {
        if (maxBytes < 1 || maxHeldBytes < 1) {
            throw new IllegalArgumentException("limits of " + maxBytes + " and " + maxHeldBytes + " bytes");
        }
    }

    boolean exceeded(long decompressed) {
        return decompressed > maxBytes;
    }

    /**
     * A codec is about to unpack that many bytes at once.
     *
     * @throws RecordTooLargeException there is no memory for them
     */
    void checkHeld(int bytes) {
        if (bytes > maxHeldBytes) {
            throw new RecordTooLargeException(
                    "a compressed block holds " + bytes + " bytes, and this broker unpacks at most " + maxHeldBytes
                            + " at once: send smaller batches, or give it more heap");
        }
    }

    /** The greatest single record, given the topic's own limit. */
    int maxRecordBytes(int topicLimit, boolean held) {
        return (int) Math.min(topicLimit, held ? maxHeldBytes : Math.min(maxBytes, Integer.MAX_VALUE));
    }
}
