// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads and checks the stored batches of a partition for a restore, and adds an abort marker for each transaction that
 * is still open at the end, or a commit marker if its outcome is known. The result is deterministic, so all replicas get the same bytes.
 *
 * <p>Damaged data becomes a gap in the offsets, like one left by compaction. Transactions that are open before a gap
 * are aborted within it, if it has enough offsets for the markers. Otherwise a later commit of the same producer could
 * reveal aborted records.
 */
public final class RestoredBatches {

    private static final int CHUNK_BYTES = 1 << 20;

    /** The size of the first two fields of a batch: base offset and length. */
    static final int PREFIX_BYTES = Long.BYTES + Integer.BYTES;

    /** Receives whole batches. The buffer is valid only during the call. */
    @FunctionalInterface
    public interface BatchSink {
        void accept(ByteBuffer batches) throws IOException;
    }

    private final BackupFolder folder;
    private final PartitionCopy copy;
    private final MissingRange.Handler missing;
    private final BatchSink sink;
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private final RecordBatchView batch = new RecordBatchView();

    /** The epoch of each producer with an open transaction. */
    private final NavigableMap<Long, Short> open = new TreeMap<>();

    /** The producers whose open transaction is known to be committed; see {@link Extent#committed}. */
    private final Set<Long> committed = new HashSet<>();

    private ByteBuffer chunk;
    private long nextOffset;
    private int leaderEpoch;
    private long timestampMs;
    private int aborted;

    /** The position of the next batch in the object that is being read. */
    private int position;

    /** All offsets below this one have been passed to the sink, or are known to have no records. */
    private long covered;

    /** Why the records from {@link #covered} on cannot be read; null while there is no gap. */
    private @Nullable String damage;

    private RestoredBatches(BackupFolder folder, PartitionCopy copy, MissingRange.Handler missing, BatchSink sink) {
        this.folder = folder;
        this.missing = missing;
        this.covered = copy.start();
        this.copy = copy;
        this.sink = sink;
        this.chunk = ByteBuffer.allocate(Math.clamp(copy.bytes(), PREFIX_BYTES, CHUNK_BYTES));
    }

    /**
     * Passes all batches to the sink, about a megabyte at a time. The first batch may begin below the log start offset.
     *
     * @return the number of transactions that were aborted
     * @throws DamagedObjectException at the first missing range
     */
    public static int read(BackupFolder folder, PartitionCopy copy, BatchSink sink) throws IOException {
        return read(folder, copy, List.of(), MissingRange.Handler.FAIL, sink);
    }

    /**
     * Like {@link #read(BackupFolder, PartitionCopy, BatchSink)}, but passes damaged ranges to {@code missing}, and
     * appends {@code additions} at the end.
     */
    public static int read(
            BackupFolder folder,
            PartitionCopy copy,
            List<SimpleRecord> additions,
            MissingRange.Handler missing,
            BatchSink sink)
            throws IOException {
        return new RestoredBatches(folder, copy, missing, sink).read(additions);
    }

    private int read(List<SimpleRecord> additions) throws IOException {
        Deque<MissingRange> unlisted = new ArrayDeque<>(copy.missing());
        for (Extent extent : copy.extents()) {
            while (!unlisted.isEmpty() && unlisted.getFirst().from() < extent.from()) {
                beginGap(unlisted.removeFirst().reason());
            }
            read(extent);
        }
        unlisted.forEach(range -> beginGap(range.reason()));
        put(endGap(copy.end()));
        nextOffset = copy.end();
        put(endOpenTransactions(Long.MAX_VALUE, committed));
        flush();
        for (SimpleRecord record : additions) {
            sink.accept(MemoryRecords.withRecords(nextOffset++, Compression.NONE, leaderEpoch, record)
                    .buffer());
        }
        return aborted;
    }

    private void read(Extent extent) throws IOException {
        int end = extent.position() + extent.bytes();
        DamagedExtent search = null;
        position = extent.position();
        while (position < end) {
            Optional<String> failure = readIntact(extent, end);
            if (failure.isPresent()) {
                beginGap(failure.get());
                search = search != null ? search : new DamagedExtent(folder, extent);
                position = search.nextBatch(position, nextOffset);
            }
        }
        if (damage == null) {
            covered = Math.max(covered, extent.to());
        }
    }

    /** Reads batches until the extent ends, or returns the reason why the batch at {@link #position} is unreadable. */
    private Optional<String> readIntact(Extent extent, int end) throws IOException {
        DataInputStream in = new DataInputStream(folder.read(extent.object(), position, end - position));
        while (position < end) {
            int size;
            try {
                size = readBatch(in, extent, end - position);
            } catch (DamagedObjectException damaged) {
                return Optional.of(Deadlines.reason(damaged));
            }
            position += size;
            if (batch.nextOffset() > copy.start()) {
                keepBatch(size);
                if (extent.committed().contains(batch.producerId())) {
                    committed.add(batch.producerId());
                } else if (!committed.isEmpty()) {
                    committed.remove(batch.producerId());
                }
            }
            if (chunk.position() >= CHUNK_BYTES) {
                flush();
            }
        }
        return Optional.empty();
    }

    /** Reads the next batch into {@link #chunk}, checks it, and returns its size. */
    private int readBatch(DataInputStream in, Extent extent, int maxBytes) throws IOException {
        try {
            in.readFully(prefix);
            int size = PREFIX_BYTES + ByteBuffer.wrap(prefix).getInt(Long.BYTES);
            if (size >= BatchLayout.HEADER_BYTES && size <= maxBytes) {
                makeRoom(size);
                int at = chunk.position();
                in.readFully(chunk.put(at, prefix).array(), at + PREFIX_BYTES, size - PREFIX_BYTES);
                batch.at(chunk, at);
                if (BatchChecks.integrity(batch) == BatchVerdict.VALID && batch.baseOffset() >= nextOffset) {
                    return size;
                }
            }
        } catch (EOFException cut) {
            throw folder.incomplete(BackupFolder.DATA, extent.object().leaf());
        }
        throw new DamagedObjectException(
                "the object " + extent.object().leaf() + " has an invalid batch after offset " + nextOffset, null);
    }

    private void keepBatch(int size) throws IOException {
        if (damage != null) {
            byte[] behindGap = Arrays.copyOfRange(chunk.array(), chunk.position(), chunk.position() + size);
            put(endGap(batch.baseOffset()));
            makeRoom(size);
            batch.at(chunk.put(chunk.position(), behindGap), chunk.position());
        }
        chunk.position(chunk.position() + size);
        nextOffset = batch.nextOffset();
        covered = nextOffset;
        trackBatch();
    }

    private void beginGap(String reason) {
        damage = damage != null ? damage : reason;
    }

    /**
     * Ends a range of unreadable offsets at {@code to}: reports it, and returns the batches to write in its place, such
     * as abort markers.
     */
    private List<ByteBuffer> endGap(long to) throws IOException {
        String reason = damage;
        damage = null;
        if (reason == null || to <= covered) {
            return List.of();
        }
        missing.onMissing(new MissingRange(covered, to, open.size(), reason));
        nextOffset = covered;
        List<ByteBuffer> batches = endOpenTransactions(to, Set.of());
        if (nextOffset < to && to == copy.end()) {
            // An empty batch keeps the log's end offset, so that the lost offsets are not assigned again.
            batches.add(emptyBatch(to - 1));
        }
        return batches;
    }

    private ByteBuffer emptyBatch(long offset) {
        ByteBuffer header = ByteBuffer.allocate(BatchLayout.HEADER_BYTES);
        DefaultRecordBatch.writeEmptyHeader(
                header,
                RecordBatch.MAGIC_VALUE_V2,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                offset,
                offset,
                leaderEpoch,
                TimestampType.CREATE_TIME,
                timestampMs,
                false,
                false);
        return header.flip();
    }

    private void trackBatch() {
        leaderEpoch = batch.partitionLeaderEpoch();
        timestampMs = Math.max(timestampMs, batch.maxTimestamp());
        if (batch.isControl()) {
            open.remove(batch.producerId());
        } else if (batch.isTransactional()) {
            open.put(batch.producerId(), batch.producerEpoch());
        }
    }

    /** Returns markers for the open transactions, as many as there are offsets below a limit. All others than those to commit are aborted. */
    private List<ByteBuffer> endOpenTransactions(long offsetLimit, Set<Long> toCommit) {
        List<ByteBuffer> markers = new ArrayList<>();
        while (!open.isEmpty() && nextOffset < offsetLimit) {
            Map.Entry<Long, Short> producer = open.pollFirstEntry();
            boolean commits = toCommit.contains(producer.getKey());
            aborted += commits ? 0 : 1;
            markers.add(MemoryRecords.withEndTransactionMarker(
                            nextOffset++,
                            timestampMs,
                            leaderEpoch,
                            producer.getKey(),
                            producer.getValue(),
                            new EndTransactionMarker(commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0))
                    .buffer());
        }
        return markers;
    }

    private void put(List<ByteBuffer> batches) {
        for (ByteBuffer added : batches) {
            makeRoom(added.remaining());
            chunk.put(added);
        }
    }

    private void makeRoom(int bytes) {
        if (bytes > chunk.remaining()) {
            chunk = ByteBuffer.allocate(chunk.position() + bytes + Math.min(chunk.capacity(), CHUNK_BYTES / 4))
                    .put(chunk.flip());
        }
    }

    private void flush() throws IOException {
        if (chunk.position() > 0) {
            sink.accept(chunk.slice(0, chunk.position()));
        }
        chunk.clear();
    }
}
