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
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Turns stored batches into one chunk for each of many lagging readers, at any position in the batches. It decompresses
 * each record once, looks up its readers by key, and encodes it once for each encoding. An instance decodes one read of
 * the log, on a worker thread.
 *
 * <p>The size of the output is limited, so decoding may stop before the end of the batches.
 *
 * <p>Only the first reader's position was checked against the log. Another position is accepted if the log has the
 * reader's leader epoch at that offset, since an epoch has only one history. A reader that fails this check gets
 * nothing here and needs a read of its own.
 */
public final class BacklogDecoder {

    /** Decoding stops before the next record once the output has this many bytes. */
    static final int PASS_BYTES = 1 << 20;

    /**
     * The hard limit of the encoded output. Unlike {@link #PASS_BYTES}, it also applies while one record is being
     * copied for many readers. The output exceeds it by at most one record.
     */
    static final int MAX_BYTES = 8 << 20;

    private static final Buffer NOTHING = Buffer.buffer(0);

    private final PartitionKey partition;
    private final Position from;
    private final BatchScan scan;
    private final List<Sink> sinks = new ArrayList<>();
    private final KeyIndex<List<Sink>> byKey = new KeyIndex<>();
    private final List<Sink> others = new ArrayList<>();
    private final Map<Encoding, ChunkWriter> encoded = new EnumMap<>(Encoding.class);

    /** The number of readers whose start offset the scan has reached. */
    private int reached;

    /** The number of readers whose start offset the scan has reached, and whose chunk is not full yet. */
    private int open;

    private long bytes;

    /**
     * A subscriber that is behind the end of the log. Subscribers with equal values here share one chunk.
     *
     * @param grant the chunk's size limit; a larger first record is still included
     */
    public record Reader(View view, Position from, Credit.Grant grant) {}

    private static final class Sink {
        private final Reader reader;
        private @Nullable ChunkWriter writer;
        private boolean trusted;

        /** The position at which this reader's chunk became full, if that was before the end of the scan. */
        private @Nullable Position stop;

        Sink(Reader reader) {
            this.reader = reader;
        }

        long offset() {
            return reader.from.offset();
        }
    }

    /**
     * Prepares the decoding of one read of the log.
     *
     * @param readers the readers; none is at an offset before {@code from}, and those at that offset have its leader
     *     epoch or none
     * @param from where the log was read: the first reader's position
     */
    BacklogDecoder(
            PartitionKey partition, Collection<Reader> readers, Position from, List<AbortedTransaction> aborted) {
        this.partition = partition;
        this.from = from;
        this.scan = new BatchScan(from, aborted);
        readers.forEach(reader -> sinks.add(new Sink(reader)));
        sinks.sort(Comparator.comparingLong(Sink::offset));
    }

    /**
     * The result of decoding one read.
     *
     * @param next the position after the decoded records; the start if the batches contain none of the requested
     *     offsets
     * @param chunks a chunk from each reader's position, possibly without records; readers without progress are absent
     */
    public record Pass(Position next, Map<Reader, Chunk<Buffer>> chunks) {}

    /**
     * Returns a chunk for each reader: of decoded records, or of slices of the stored batches if the readers want
     * those. The two kinds of readers must not be mixed in one call.
     *
     * @param readers as in {@link #BacklogDecoder}
     */
    public static Pass decode(
            PartitionKey partition,
            Collection<Reader> readers,
            Position from,
            List<AbortedTransaction> aborted,
            ByteBuffer batches) {
        return readers.iterator().next().view.showsBatches()
                ? StoredBatches.forAll(partition, readers, from, aborted, batches)
                : new BacklogDecoder(partition, readers, from, aborted).decode(batches);
    }

    Pass decode(ByteBuffer batches) {
        scan.run(batches, this::take);
        Position end = scan.position();
        reach(end, end.offset() - 1);
        Map<Reader, Chunk<Buffer>> chunks = new LinkedHashMap<>();
        for (Sink sink : sinks) {
            Position next = sink.stop == null ? end : sink.stop;
            if (sink.trusted && next.offset() > sink.offset()) {
                chunks.put(sink.reader, chunk(sink, next));
            }
        }
        return new Pass(end, chunks);
    }

    private static Chunk<Buffer> chunk(Sink sink, Position next) {
        return sink.writer == null ? new Chunk<>(sink.reader.from, next, 0, 0, NOTHING) : sink.writer.take(next);
    }

    private boolean take(Record record) {
        reach(scan.position(), record.offset());
        if (bytes >= PASS_BYTES || (open == 0 && reached == sinks.size())) {
            return false;
        }
        long size = ChunkWriter.payload(record);
        encoded.clear();
        for (Sink sink : others) {
            offer(sink, record, size);
        }
        @Nullable ByteBuffer key = byKey.isEmpty() ? null : record.key();
        if (key != null) {
            offer(byKey.of(key), record, size);
            for (int length : byKey.lengths()) {
                offer(byKey.of(key, length), record, size);
            }
        }
        return true;
    }

    private void offer(@Nullable List<Sink> some, Record record, long size) {
        if (some != null) {
            some.forEach(sink -> offer(sink, record, size));
        }
    }

    /**
     * Starts offering records to the readers whose start is at or before this offset, if their leader epoch matches the
     * log's.
     *
     * @param at the position of the scan
     */
    private void reach(Position at, long offset) {
        while (reached < sinks.size() && sinks.get(reached).offset() <= offset) {
            Sink sink = sinks.get(reached++);
            int epoch = sink.reader.from.leaderEpoch();
            // The read has checked its own start. The scan may be in the next epoch by now, after hidden batches.
            sink.trusted = sink.offset() == from.offset() || epoch == Position.NO_EPOCH || epoch == at.leaderEpoch();
            if (sink.trusted) {
                open++;
                List<KeyIndex.Entry> entries = KeyIndex.entries(sink.reader.view.filter());
                if (entries.isEmpty()) {
                    others.add(sink);
                }
                entries.forEach(entry ->
                        byKey.computeIfAbsent(entry, it -> new ArrayList<>(1)).add(sink));
            }
        }
    }

    private void offer(Sink sink, Record record, long size) {
        if (sink.stop != null || !sink.reader.view.shows(record)) {
            return;
        }
        ChunkWriter writer = sink.writer;
        if (bytes >= MAX_BYTES || (writer != null && writer.isFull(sink.reader.grant, size))) {
            sink.stop = scan.position();
            open--;
            return;
        }
        Encoding encoding = sink.reader.view.encoding();
        if (writer == null) {
            writer = new ChunkWriter(partition, sink.reader.view, sink.reader.from);
            sink.writer = writer;
        }
        int before = writer.size();
        ChunkWriter same = encoded.putIfAbsent(encoding, writer);
        if (same == null) {
            writer.add(record, size);
        } else {
            writer.copy(same, record, size);
        }
        bytes += writer.size() - before;
    }
}
