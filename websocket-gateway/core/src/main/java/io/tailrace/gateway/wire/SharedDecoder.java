// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read.AbortedTransaction;
import io.tailrace.gateway.session.Chunk;
import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.Position;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Turns stored batches into chunks for all filters and encodings ({@link View}s) at once. It decompresses each record
 * once and encodes it once for each encoding. It does neither if all views want the batches as they are stored.
 *
 * <p>The output of one call is limited, so it may stop before the end of the batches. If one record would need too many
 * encodings, the last views are dropped, and their subscribers read it on their own. An instance decodes one read of
 * the log, on a worker thread.
 */
public final class SharedDecoder {

    /** Decoding stops before the next record once the output has this many bytes. */
    static final int PASS_BYTES = 1 << 20;

    /**
     * The hard limit of the encoded output. Unlike {@link #PASS_BYTES}, it also applies while one record is being
     * encoded for many views. The output exceeds it by at most one record.
     */
    static final int MAX_BYTES = 16 << 20;

    private final PartitionKey partition;
    private final Interests interests;
    private final Credit.Grant chunk;
    private final Position from;
    private final BatchScan scan;
    private final List<AbortedTransaction> aborted;
    private final Map<View, Output> outputs = new LinkedHashMap<>();
    private final Map<View, Position> left = new HashMap<>();
    private final Map<Encoding, ChunkWriter> encoded = new EnumMap<>(Encoding.class);
    private long bytes;

    /**
     * Prepares the decoding of one read of the log.
     *
     * @param chunk the size limit of a chunk; a larger first record is still included
     */
    public SharedDecoder(
            PartitionKey partition,
            Interests interests,
            Position from,
            Credit.Grant chunk,
            List<AbortedTransaction> aborted) {
        this.partition = partition;
        this.interests = interests;
        this.from = from;
        this.chunk = chunk;
        this.aborted = aborted;
        this.scan = new BatchScan(from);
    }

    /**
     * The result of decoding one read.
     *
     * @param next the position after the decoded records, for all views except those in {@code left}; the start if
     *     there was no progress
     * @param chunks the chunks of each view, in offset order; views without matching records are absent
     * @param left the views that were dropped because the output was too large, with their positions
     */
    public record Pass(Position next, Map<View, List<Chunk<Buffer>>> chunks, Map<View, Position> left) {}

    /** The encoded records for one combination of filter and encoding. They usually fit into one chunk. */
    private static final class Output {
        private final ChunkWriter writer;
        private @Nullable List<Chunk<Buffer>> full;

        Output(ChunkWriter writer) {
            this.writer = writer;
        }

        void take(Position next) {
            if (full == null) {
                full = new ArrayList<>(2);
            }
            full.add(writer.take(next));
        }

        /**
         * Finishes the current chunk, and returns all chunks.
         *
         * @param next the position after the last chunk
         */
        List<Chunk<Buffer>> end(Position next) {
            List<Chunk<Buffer>> before = full;
            if (before == null) {
                return List.of(writer.take(next));
            }
            if (!writer.isEmpty()) {
                before.add(writer.take(next));
            }
            return before;
        }
    }

    /**
     * Decodes the batches, and returns the chunks of all views.
     *
     * @param batches the stored batches; they must not be changed afterwards, because chunks of {@link View#STORED}
     *     refer to their bytes
     */
    public Pass decode(ByteBuffer batches) {
        boolean forwards = interests.wantBatches();
        if (forwards && !interests.wantRecords()) {
            StoredBatches stored = new StoredBatches(partition, batches, from, aborted, Long.MAX_VALUE);
            return new Pass(stored.end(), forward(stored), left);
        }
        interests.restrict(scan);
        scan.run(aborted, batches, this::take);
        Position next = scan.position();
        Map<View, List<Chunk<Buffer>>> chunks = LinkedHashMap.newLinkedHashMap(outputs.size() + 1);
        outputs.forEach((view, output) -> chunks.put(view, output.end(left.getOrDefault(view, next))));
        if (forwards) {
            StoredBatches stored = new StoredBatches(partition, batches, from, aborted, next.offset());
            chunks.putAll(forward(stored));
            if (stored.end().offset() < next.offset()) {
                // Decoding stopped inside a batch. Subscribers of stored batches get only whole batches, so they
                // continue from the start of that batch.
                left.put(View.STORED, stored.end());
            }
        }
        return new Pass(next, chunks, left);
    }

    private Map<View, List<Chunk<Buffer>>> forward(StoredBatches stored) {
        List<Chunk<Buffer>> pieces = new ArrayList<>();
        for (Position at = from; at.offset() < stored.end().offset(); ) {
            Chunk<Buffer> piece = stored.take(at, chunk);
            if (!piece.isEmpty()) {
                pieces.add(piece);
            }
            at = piece.next();
        }
        return pieces.isEmpty() ? Map.of() : Map.of(View.STORED, pieces);
    }

    private boolean take(Record record) {
        if (bytes >= PASS_BYTES) {
            return false;
        }
        long size = ChunkWriter.payload(record);
        encoded.clear();
        interests.forEach(record, view -> give(view, record, size));
        return true;
    }

    private void give(View view, Record record, long size) {
        if (bytes >= MAX_BYTES) {
            left.putIfAbsent(view, scan.position());
            return;
        }
        Output output = outputs.computeIfAbsent(view, it -> new Output(new ChunkWriter(partition, it, from)));
        ChunkWriter writer = output.writer;
        if (writer.isFull(chunk, size)) {
            output.take(scan.position());
        }
        int before = writer.size();
        ChunkWriter same = encoded.putIfAbsent(view.encoding(), writer);
        if (same == null) {
            writer.add(record, size);
        } else {
            writer.copy(same, record, size);
        }
        bytes += writer.size() - before;
    }
}
