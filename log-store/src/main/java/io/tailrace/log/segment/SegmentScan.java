// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.DiskFile;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Validates the batches that a crash may have torn: framing, CRC-32C, increasing offsets, and leader epochs that do not
 * decrease.
 *
 * <p>The epochs are checked because a crash can bring back truncated batches with a valid CRC. They have a lower epoch
 * than the batches that replaced them. The CRC does not cover the epoch, so a batch is invalid too if one set bit
 * lifts its epoch above those of both neighbours.
 *
 * <p>The CRC does not cover the base offset, and one that is too high looks like a gap that compaction has left. So a
 * batch after a gap is invalid if, without the gap, it would end at a known end offset or at the next batch.
 */
public final class SegmentScan {

    private static final int CHUNK_BYTES = 1 << 20;

    /**
     * A batch that declares a larger size than this counts as corrupt. Kafka's clients cannot send one, and reading it
     * would take too much memory.
     */
    private static final int MAX_BATCH_BYTES = 256 << 20;

    private final Segment segment;
    private final long fileBytes;
    private final RecordBatchView view = new RecordBatchView();
    private ByteBuffer chunk = ByteBuffer.allocateDirect(0);
    private final long[] knownEnds;
    private int leaderEpoch;
    private long lastBaseOffset = -1;

    /**
     * @param fileBytes the length of the file
     * @param leaderEpoch the epoch of the last batch before the segment, or -1
     * @param knownEnds offsets at which a batch has ended
     */
    public SegmentScan(Segment segment, long fileBytes, int leaderEpoch, long... knownEnds) {
        this.knownEnds = knownEnds.clone();
        this.segment = segment;
        this.fileBytes = fileBytes;
        this.leaderEpoch = leaderEpoch;
    }

    /** Returns the leader epoch of the last valid batch. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the base offset of the last valid batch, or -1. */
    public long lastBaseOffset() {
        return lastBaseOffset;
    }

    /**
     * Rewinds the segment to an index entry, then validates and indexes its batches from there.
     *
     * @param entry -1 for the segment's start
     * @return true if the whole file is valid; otherwise the segment ends before the first invalid batch
     */
    public boolean run(int entry, int indexIntervalBytes) {
        segment.rewind(entry);
        long position = segment.sizeBytes();
        chunk = ByteBuffer.allocateDirect((int) Math.min(CHUNK_BYTES, fileBytes - position));
        long expected = segment.baseOffset();
        long expectedLast = entry < 0 ? -1 : segment.lastOffsetAt(entry);
        long at = position;
        int epochBefore = leaderEpoch;
        int previousEpoch = leaderEpoch; // the epoch of the batch before the last valid one
        long lastPosition = position;
        long lastGap = 0;
        while (at < fileBytes) {
            int read = load(at);
            view.over(chunk, 0, read);
            int before = view.nextPosition();
            while (view.next()) {
                int epoch = view.partitionLeaderEpoch();
                boolean followsChangedEpoch = previousEpoch >= 0
                        && previousEpoch <= epoch
                        && epoch < leaderEpoch
                        && Integer.bitCount(epoch ^ leaderEpoch) == 1;
                if ((epoch < leaderEpoch && !followsChangedEpoch)
                        || (expectedLast >= 0 && view.lastOffset() != expectedLast)) {
                    return false;
                }
                if (followsChangedEpoch || (lastGap > 0 && view.baseOffset() == expected - lastGap)) {
                    // The previous batch is damaged, even if this one is too, so index the segment again without it.
                    SegmentScan shorter = new SegmentScan(segment, lastPosition, epochBefore);
                    shorter.run(entry, indexIntervalBytes);
                    leaderEpoch = shorter.leaderEpoch;
                    lastBaseOffset = shorter.lastBaseOffset;
                    return false;
                }
                lastGap = expectedLast >= 0 ? 0 : view.baseOffset() - expected;
                if (BatchChecks.integrity(view) != BatchVerdict.VALID
                        || view.baseOffset() < expected
                        || view.baseOffset() - segment.baseOffset() > Integer.MAX_VALUE
                        || (lastGap > 0 && isKnownEnd(view.nextOffset() - lastGap))) {
                    return false;
                }
                lastPosition = segment.sizeBytes();
                lastBaseOffset = view.baseOffset();
                expectedLast = -1;
                previousEpoch = leaderEpoch;
                leaderEpoch = epoch;
                segment.index(view, indexIntervalBytes);
                expected = view.nextOffset();
            }
            if (view.nextPosition() == before && !grow(at, read)) {
                return false;
            }
            at += view.nextPosition();
        }
        return true;
    }

    private boolean isKnownEnd(long offset) {
        return Arrays.stream(knownEnds).anyMatch(end -> end == offset);
    }

    private int load(long at) {
        DiskFile file = segment.log().use();
        chunk.clear().limit((int) Math.min(chunk.capacity(), fileBytes - at));
        int read = file.read(chunk, at);
        chunk.flip();
        return read;
    }

    /** Grows the buffer for a batch that is larger than it. Returns false if the bytes cannot be a batch. */
    private boolean grow(long at, int read) {
        BatchVerdict framing = BatchChecks.framing(chunk, 0, read);
        if (framing != BatchVerdict.TRUNCATED || read < BatchLayout.HEADER_BYTES || at + read >= fileBytes) {
            return false;
        }
        long wanted = view.at(chunk, 0).sizeInBytes() & 0xFFFF_FFFFL;
        if (wanted <= chunk.capacity() || wanted > MAX_BATCH_BYTES || wanted > fileBytes - at) {
            return false;
        }
        chunk = ByteBuffer.allocateDirect((int) wanted);
        view.over(chunk, 0, 0);
        return true;
    }
}
