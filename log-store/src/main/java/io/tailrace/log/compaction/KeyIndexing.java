// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.LogConfig.Superseding;
import io.tailrace.log.append.RecordCursor;
import io.tailrace.log.disk.Disk;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a log into an index for compaction, up to the end of the pass or until the index is full. It skips
 * aborted records, because they must not replace an older committed value.
 */
final class KeyIndexing {

    private final CompactionPlan plan;
    private final long fromOffset;
    private final Disk disk;
    private final KeyNotes notes;
    private final RecordCursor cursor;
    private final ArrayDeque<SealedSegment> pending = new ArrayDeque<>();
    private final TransactionTrail trail;
    private final RecordBatchView batch = new RecordBatchView();
    private @Nullable SourceReader source;
    private boolean isCutShort;

    /**
     * The number of records that were read before the next batch, counted from the first segment. It is the ordinal of
     * that batch's first record.
     */
    private long number;

    /** @param fromOffset the first offset to index */
    KeyIndexing(CompactionPlan plan, long fromOffset, Disk disk, KeyNotes notes, BufferSupplier buffers) {
        this.plan = plan;
        this.fromOffset = fromOffset;
        this.disk = disk;
        this.notes = notes;
        this.cursor = new RecordCursor(buffers);
        for (SealedSegment segment : plan.log().segments()) {
            if (segment.endOffset() > fromOffset && segment.baseOffset() < plan.endOffset()) {
                pending.add(segment);
            }
        }
        long from = pending.isEmpty() ? plan.endOffset() : pending.getFirst().baseOffset();
        trail = new TransactionTrail(
                plan.log().aborted().stream()
                        .filter(t -> t.lastOffset() >= from)
                        .toList(),
                transaction -> {});
    }

    /** Reads about {@code maxBytes}. Returns true when indexing is done. */
    boolean step(int maxBytes) {
        int bytes = 0;
        while (bytes < maxBytes) {
            SealedSegment segment = pending.peekFirst();
            if (segment == null) {
                return true;
            }
            SourceReader reader = source;
            if (reader == null) {
                reader = new SourceReader(disk, plan.log().directory(), segment);
                source = reader;
            }
            ByteBuffer chunk = reader.next();
            if (!chunk.hasRemaining()) {
                // Mark the segment as indexed up to its end offset, even if an earlier compaction has removed its last
                // records.
                notes.coverTo(segment.endOffset());
                close();
                pending.removeFirst();
                continue;
            }
            bytes += chunk.remaining();
            batch.over(chunk);
            while (batch.next()) {
                if (!indexBatch()) {
                    isCutShort = true;
                    close();
                    pending.clear();
                    return true;
                }
            }
        }
        return pending.isEmpty();
    }

    /** Returns true if indexing stopped early because the index was full. */
    boolean isCutShort() {
        return isCutShort;
    }

    /**
     * Indexes the current batch. Returns false if the index is full; the batch then counts as not indexed, even if some
     * keys were added.
     */
    private boolean indexBatch() {
        boolean discarded = trail.canDiscard(batch);
        if (!discarded && !batch.isControl() && !putKeys()) {
            return false;
        }
        notes.coverTo(batch.nextOffset());
        number += batch.recordCount();
        return true;
    }

    private boolean putKeys() {
        Superseding superseding = plan.log().config().compaction().superseding();
        try (RecordCursor record = cursor.open(batch)) {
            for (long at = number; record.next(); at++) {
                record.readKey();
                boolean counts =
                        record.hasKey() && record.offset() >= fromOffset && superseding.includes(record.valueBytes());
                if (counts && !notes.note(record.key(), record.offset(), at)) {
                    return false;
                }
            }
            return true;
        }
    }

    void close() {
        SourceReader reader = source;
        source = null;
        if (reader != null) {
            reader.close();
        }
    }
}
