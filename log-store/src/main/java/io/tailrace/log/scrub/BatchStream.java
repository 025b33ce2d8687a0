// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.scrub;

import static io.tailrace.protocol.record.BatchLayout.ATTRIBUTES;
import static io.tailrace.protocol.record.BatchLayout.BASE_OFFSET;
import static io.tailrace.protocol.record.BatchLayout.CRC;
import static io.tailrace.protocol.record.BatchLayout.CURRENT_MAGIC;
import static io.tailrace.protocol.record.BatchLayout.HEADER_BYTES;
import static io.tailrace.protocol.record.BatchLayout.LAST_OFFSET_DELTA;
import static io.tailrace.protocol.record.BatchLayout.LENGTH;
import static io.tailrace.protocol.record.BatchLayout.MAGIC;
import static io.tailrace.protocol.record.BatchLayout.PARTITION_LEADER_EPOCH;
import static io.tailrace.protocol.record.BatchLayout.PREFIX_BYTES;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Validates a stream of batches without buffering any of them. The ordering checks continue across segments. */
final class BatchStream {

    private final CRC32C crc = new CRC32C();
    private final WrittenEnd end;
    private long offset;
    private long ceiling;
    private boolean isActive;
    private int epoch = -1;
    private int bytesLeft;
    private int expectedCrc;

    /**
     * The start of the current batch, relative to the chunk. It is negative if the batch started in an earlier chunk.
     */
    private long began;

    BatchStream(WrittenEnd end) {
        this.end = end;
    }

    /**
     * Starts the next segment.
     *
     * @param baseOffset the segment's base offset
     * @param endOffset the next segment's base offset
     */
    void begin(long baseOffset, long endOffset) {
        offset = Math.max(offset, baseOffset);
        ceiling = endOffset;
        bytesLeft = 0;
    }

    /** Starts the active segment, whose bytes count only up to the written end. */
    void beginActive(long baseOffset) {
        begin(baseOffset, end.offset());
        isActive = true;
    }

    /** Returns true if the last written batch has been checked. */
    boolean isAtEnd() {
        return isActive && bytesLeft == 0 && offset >= ceiling;
    }

    long batchBegan() {
        return began;
    }

    /**
     * Consumes the next bytes of the segment. An incomplete header stays in the buffer for the next call.
     *
     * @param last whether these are the segment's last bytes
     * @return a description of the damage, or null
     */
    @Nullable
    String take(ByteBuffer bytes, boolean last) {
        if (bytesLeft == 0) {
            began = 0;
        }
        int start = bytes.position();
        while (bytes.hasRemaining() && !isAtEnd()) {
            if (bytesLeft == 0) {
                if (bytes.remaining() < HEADER_BYTES) {
                    return last ? "a batch is torn" : null;
                }
                began = (long) bytes.position() - start;
                String wrong = header(bytes);
                if (wrong != null) {
                    return wrong;
                }
            }
            int taken = Math.min(bytesLeft, bytes.remaining());
            crc.update(bytes.slice(bytes.position(), taken));
            bytes.position(bytes.position() + taken);
            bytesLeft -= taken;
            if (bytesLeft == 0 && (int) crc.getValue() != expectedCrc) {
                return "a batch does not match its CRC";
            }
        }
        if (last && bytesLeft > 0) {
            return "a batch is torn";
        }
        began -= (long) bytes.position() - start;
        return null;
    }

    /** Validates a batch header, and advances to the first byte that the CRC covers. Returns the damage, or null. */
    private @Nullable String header(ByteBuffer bytes) {
        int at = bytes.position();
        long baseOffset = bytes.getLong(at + BASE_OFFSET);
        int length = bytes.getInt(at + LENGTH);
        int batchEpoch = bytes.getInt(at + PARTITION_LEADER_EPOCH);
        int delta = bytes.getInt(at + LAST_OFFSET_DELTA);
        if (bytes.get(at + MAGIC) != CURRENT_MAGIC || length < HEADER_BYTES - PREFIX_BYTES) {
            return "invalid batch header";
        }
        if (delta < 0 || baseOffset < offset || baseOffset >= ceiling - delta) {
            // The ceiling is left out, because that of the active segment rises between two scrubs.
            return "offsets " + baseOffset + " to " + (baseOffset + delta) + " do not fit at " + offset;
        }
        if (batchEpoch < epoch) {
            return "leader epoch " + batchEpoch + " comes after " + epoch;
        }
        if (end.epoch() >= 0 && baseOffset < end.offset() && batchEpoch > end.epoch()) {
            return "leader epoch " + batchEpoch + " is above that of the log's end";
        }
        offset = baseOffset + delta + 1;
        epoch = batchEpoch;
        expectedCrc = bytes.getInt(at + CRC);
        crc.reset();
        bytes.position(at + ATTRIBUTES);
        bytesLeft = PREFIX_BYTES + length - ATTRIBUTES;
        return null;
    }
}
