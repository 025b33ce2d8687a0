// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.producer.CompletedTransaction;
import io.tailrace.log.producer.CorruptSnapshotException;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.ProducerSnapshot;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import io.tailrace.log.segment.Segments;
import io.tailrace.log.segment.ShardResources;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchVerdict;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Restores the producers of a log from the latest valid snapshot and the headers of later batches. It also rebuilds the
 * transaction indexes of the replayed part.
 */
record ProducerLoader(ShardResources resources, SegmentListing listing, ProducerLimits limits, long nowMs) {

    /**
     * Rebuilds the producer state at the end of the log.
     *
     * @param trustedBelow the offset below which the transaction indexes are trusted
     * @param forgottenUpTo the {@link ProducerStates#forgottenUpTo} that applies to existing snapshots
     */
    ProducerStates load(Segments segments, long logStartOffset, long trustedBelow, long forgottenUpTo) {
        ProducerStates producers = new ProducerStates(limits);
        long from = restore(
                producers, segments, logStartOffset, firstUntrustedOffset(segments, trustedBelow), forgottenUpTo);
        segments.forgetAbortedFrom(from);
        segments.walk(from, batch -> {
            // Recovery has checked only the batches above the recovery point, and the snapshot may be older.
            if (batch.isControl() && BatchChecks.integrity(batch) != BatchVerdict.VALID) {
                producers.skipCorruptMarker(batch.baseOffset());
                return;
            }
            CompletedTransaction ended = producers.append(batch, batch.maxTimestamp());
            if (ended != null) {
                if (ended.aborted()) {
                    segments.addAborted(ended.indexEntry());
                }
                producers.complete(ended);
            }
        });
        producers.observeEndOffset(segments.endOffset());
        return producers;
    }

    private static long firstUntrustedOffset(Segments segments, long trustedBelow) {
        for (Segment segment : segments.all()) {
            if (segment.baseOffset() < trustedBelow && !segment.aborted().isSound()) {
                return segment.baseOffset();
            }
        }
        return trustedBelow;
    }

    /** Loads the latest valid snapshot at or below {@code atMost}. Returns the offset to replay from. */
    private long restore(
            ProducerStates producers, Segments segments, long logStartOffset, long atMost, long forgottenUpTo) {
        long[] offsets = listing.offsets(SegmentFiles.PRODUCER_SNAPSHOT);
        for (int i = offsets.length - 1; i >= 0; i--) {
            long offset = offsets[i];
            Path file = listing.directory().resolve(SegmentFiles.name(offset, SegmentFiles.PRODUCER_SNAPSHOT));
            if (offset > segments.endOffset()) {
                // This producer snapshot lies beyond the log's end, so it describes batches that a crash or truncation
                // has removed. Delete it, because new batches will reuse those offsets.
                resources.disk().delete(file);
                segments.unsynced().directory();
                continue;
            }
            if (offset > atMost) {
                continue;
            }
            Optional<byte[]> content = DurableFile.read(resources.disk(), file);
            try {
                if (content.isPresent()) {
                    producers.load(
                            ProducerSnapshot.decode(ByteBuffer.wrap(content.get())),
                            offset,
                            forgottenUpTo,
                            new long[] {resources.disk().modifiedMs(file)},
                            nowMs);
                    return offset;
                }
            } catch (CorruptSnapshotException e) {
                resources
                        .disk()
                        .delete(file); // the loop falls back to an older snapshot, or to replaying the whole log
            }
        }
        long start = Math.max(logStartOffset, segments.first().baseOffset());
        producers.reset(start);
        return start;
    }
}
