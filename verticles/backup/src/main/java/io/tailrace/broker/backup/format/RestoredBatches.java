// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * The batches of a partition as a restore writes them: those of its copy, checked, and then an abort marker for each transaction that is still
 * open. Every reader of one copy gets the same bytes.
 */
public final class RestoredBatches {

    private static final int PIECE_BYTES = 1 << 20;

    /** Base offset and length. */
    private static final int PREFIX_BYTES = Long.BYTES + Integer.BYTES;

    /** Takes whole batches, which are valid until it returns. */
    @FunctionalInterface
    public interface BatchSink {
        void accept(ByteBuffer batches) throws IOException;
    }

    private final BackupFolder folder;
    private final PartitionCopy copy;
    private final BatchSink sink;
    private final RecordBatchView batch = new RecordBatchView();

    /** The epoch of each producer with an open transaction. */
    private final Map<Long, Short> open = new TreeMap<>();

    private ByteBuffer piece;
    private long nextOffset;
    private int leaderEpoch;
    private long timestampMs;

    private RestoredBatches(BackupFolder folder, PartitionCopy copy, BatchSink sink) {
        this.folder = folder;
        this.copy = copy;
        this.sink = sink;
        this.piece = ByteBuffer.allocate(Math.clamp(copy.bytes(), PREFIX_BYTES, PIECE_BYTES));
    }

    /**
     * Passes all batches to the sink, about a megabyte at a time. The first batch may begin below the copy's start.
     *
     * @return the number of transactions that were aborted
     */
    public static int read(BackupFolder folder, PartitionCopy copy, BatchSink sink) throws IOException {
        return read(folder, copy, List.of(), sink);
    }

    /** As the other {@code read}, with more records at the end. */
    public static int read(BackupFolder folder, PartitionCopy copy, List<SimpleRecord> additions, BatchSink sink)
            throws IOException {
        return new RestoredBatches(folder, copy, sink).read(additions);
    }

    private int read(List<SimpleRecord> additions) throws IOException {
        long covered = copy.start();
        for (Extent extent : copy.extents()) {
            if (extent.from() > covered) {
                break;
            }
            try {
                read(extent);
            } catch (EOFException cut) {
                throw new IOException("the object " + extent.object().leaf() + " is incomplete", cut);
            }
            covered = extent.to();
        }
        if (covered != copy.end()) {
            throw new IOException("the backup lacks the records from offset " + covered);
        }
        nextOffset = copy.end();
        open.forEach(this::abort);
        flush();
        for (SimpleRecord record : additions) {
            sink.accept(MemoryRecords.withRecords(nextOffset++, Compression.NONE, leaderEpoch, record)
                    .buffer());
        }
        return open.size();
    }

    private void read(Extent extent) throws IOException {
        DataInputStream in = new DataInputStream(folder.read(extent));
        byte[] prefix = new byte[PREFIX_BYTES];
        for (int left = extent.bytes(); left > 0; ) {
            in.readFully(prefix);
            int size = PREFIX_BYTES + ByteBuffer.wrap(prefix).getInt(Long.BYTES);
            if (size < BatchLayout.HEADER_BYTES || size > left) {
                throw damaged(extent);
            }
            if (size > piece.remaining()) {
                flush();
                piece = size > piece.capacity() ? ByteBuffer.allocate(size) : piece;
            }
            int at = piece.position();
            in.readFully(piece.put(prefix).array(), at + PREFIX_BYTES, size - PREFIX_BYTES);
            batch.at(piece, at);
            if (BatchChecks.integrity(batch) != BatchVerdict.VALID || batch.baseOffset() < nextOffset) {
                throw damaged(extent);
            }
            nextOffset = batch.nextOffset();
            piece.position(nextOffset > copy.start() ? at + size : at);
            if (nextOffset > copy.start()) {
                takeIn();
            }
            left -= size;
        }
    }

    private void takeIn() {
        leaderEpoch = batch.partitionLeaderEpoch();
        timestampMs = Math.max(timestampMs, batch.maxTimestamp());
        if (batch.isControl()) {
            open.remove(batch.producerId());
        } else if (batch.isTransactional()) {
            open.put(batch.producerId(), batch.producerEpoch());
        }
    }

    private void abort(long producerId, short epoch) {
        ByteBuffer marker = MemoryRecords.withEndTransactionMarker(
                        nextOffset++,
                        timestampMs,
                        leaderEpoch,
                        producerId,
                        epoch,
                        new EndTransactionMarker(ControlRecordType.ABORT, 0))
                .buffer();
        if (marker.remaining() > piece.remaining()) {
            piece = ByteBuffer.allocate(2 * piece.capacity() + marker.remaining())
                    .put(piece.flip());
        }
        piece.put(marker);
    }

    private void flush() throws IOException {
        if (piece.position() > 0) {
            sink.accept(piece.slice(0, piece.position()));
        }
        piece.clear();
    }

    private IOException damaged(Extent extent) {
        return new IOException(
                "the object " + extent.object().leaf() + " has an invalid batch after offset " + nextOffset);
    }
}
