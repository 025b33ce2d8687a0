// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.journal;

import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;

/**
 * A journal entry: the batches that one group commit appended to one partition. They are read lazily, as the segments usually have them.
 * Big-endian:
 *
 * <pre>
 *  at  size  field
 *   0     4  length of the whole entry in bytes
 *   4     4  CRC-32C of bytes 8 to the end
 *   8     8  sequence: rises by one from entry to entry, and by a leap with every start of the node
 *  16    16  topic id
 *  32     4  partition
 *  36     8  start offset: the log's end before the append
 *  44     8  end offset (exclusive): the log's end after it
 *  52     -  the record batches, as in the segment
 * </pre>
 *
 * <p>Files are overwritten in place when all their content is synced in segments. The sequence distinguishes a new
 * entry from the remains of the file's previous use.
 *
 * @param source reads the batches
 */
public record JournalEntry(
        long sequence, Uuid topicId, int partition, long startOffset, long endOffset, Source source) {

    /** Reads the batches of an entry on demand. */
    @FunctionalInterface
    interface Source {

        /** Returns the record batches, from position 0 to limit. */
        ByteBuffer read();
    }

    static final int HEADER_BYTES = 52;

    /** The partition number of a {@linkplain Journal#pad padding} entry, which recovery skips. */
    static final int NO_PARTITION = -1;

    private static final int CRC_AT = 4;
    private static final int SEQUENCE_AT = 8;

    /** Returns the batches whose base offset is at least {@code offset}. */
    public ByteBuffer batchesFrom(long offset) {
        ByteBuffer batches = source.read();
        RecordBatchView view = new RecordBatchView().over(batches);
        int from = 0;
        while (view.next() && view.baseOffset() < offset) {
            from = view.nextPosition();
        }
        return batches.slice(from, batches.limit() - from);
    }

    /** Writes the header of an entry to {@code header}, from position to position + {@link #HEADER_BYTES}. */
    static void writeHeader(
            ByteBuffer header,
            long sequence,
            Uuid topicId,
            int partition,
            long startOffset,
            long endOffset,
            List<ByteBuffer> batches,
            CRC32C crc) {
        int start = header.position();
        int length = HEADER_BYTES;
        for (ByteBuffer batch : batches) {
            length += batch.limit();
        }
        header.putInt(length).putInt(0).putLong(sequence);
        header.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
        header.putInt(partition).putLong(startOffset).putLong(endOffset);
        crc.reset();
        crc.update(header.slice(start + SEQUENCE_AT, HEADER_BYTES - SEQUENCE_AT));
        for (ByteBuffer batch : batches) {
            crc.update(batch.rewind()); // rewind first: the write to the segment has consumed the buffer
            batch.rewind();
        }
        header.putInt(start + CRC_AT, (int) crc.getValue());
    }

    /**
     * Returns the length of the entry at {@code position}, or 0 if it is invalid or its sequence is below
     * {@code minSequence}.
     */
    static int validLength(ByteBuffer file, int position, long minSequence, CRC32C crc) {
        if (file.limit() - position < HEADER_BYTES) {
            return 0;
        }
        int length = file.getInt(position);
        if (length < HEADER_BYTES
                || length > file.limit() - position
                || file.getLong(position + SEQUENCE_AT) < minSequence) {
            return 0;
        }
        crc.reset();
        crc.update(file.slice(position + SEQUENCE_AT, length - SEQUENCE_AT));
        return (int) crc.getValue() == file.getInt(position + CRC_AT) ? length : 0;
    }

    static JournalEntry read(ByteBuffer file, int position, Source source) {
        return new JournalEntry(
                file.getLong(position + 8),
                new Uuid(file.getLong(position + 16), file.getLong(position + 24)),
                file.getInt(position + 32),
                file.getLong(position + 36),
                file.getLong(position + 44),
                source);
    }
}
