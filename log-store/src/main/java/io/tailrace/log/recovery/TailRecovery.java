// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.LogConfig.SegmentConfig;
import io.tailrace.log.segment.GapMarker;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import io.tailrace.log.segment.SegmentScan;
import io.tailrace.log.segment.ShardResources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds where a log ends after a restart. Segments that lie wholly below the recovery point are trusted; from there on,
 * every batch is checked. A segment that follows a torn one, or follows an offset gap without a {@link GapMarker},
 * cannot have been synced, and is dropped.
 */
final class TailRecovery {

    /**
     * The segments of a log after its tail has been checked.
     *
     * @param segments from the oldest to the active one; at least one
     * @param checkedFromOffset the first offset that was validated
     * @param isClean whether the log ended exactly at its recovery point
     * @param isChanged whether data was truncated
     * @param lastBaseOffset the base offset of the last valid batch that was checked, or -1
     * @param lastEpoch the leader epoch in the header of that batch
     */
    record Recovered(
            List<Segment> segments,
            long checkedFromOffset,
            boolean isClean,
            boolean isChanged,
            long lastBaseOffset,
            int lastEpoch) {}

    private final ShardResources resources;
    private final SegmentListing listing;
    private final SegmentConfig config;
    private final Consumer<Path> retired;
    private boolean changed;
    private int leaderEpoch = -1;
    private long lastBaseOffset = -1;

    TailRecovery(ShardResources resources, SegmentListing listing, SegmentConfig config, Consumer<Path> retired) {
        this.resources = resources;
        this.listing = listing;
        this.config = config;
        this.retired = retired;
    }

    Recovered run(long recoveryPoint, long journalEnd, long logStartOffset) {
        long[] bases = listing.offsets(SegmentFiles.LOG);
        if (bases.length == 0) {
            if (recoveryPoint > logStartOffset) {
                throw LogLoader.corrupt("no segment is left of a log that was synced up to " + recoveryPoint);
            }
            Segment empty = Segment.create(resources, listing.directory(), logStartOffset);
            return new Recovered(List.of(empty), logStartOffset, true, false, -1, -1);
        }
        int firstChecked = firstChecked(bases, recoveryPoint);
        List<Segment> segments = trust(bases, firstChecked);
        long checkedFrom = bases[firstChecked];
        boolean sound = true;
        for (int i = firstChecked; i < bases.length; i++) {
            boolean follows = i == firstChecked || follows(segments.getLast(), bases[i]);
            if (!sound || !follows) {
                drop(bases[i]);
                sound = false;
                continue;
            }
            Segment segment = Segment.existing(resources, listing, bases[i]);
            int entry = i == firstChecked ? segment.trustedEntry(recoveryPoint) : -1;
            // Compaction may have removed the batches that ended at the other offsets from a sealed segment.
            long[] knownEnds =
                    i + 1 < bases.length ? new long[] {bases[i + 1]} : new long[] {recoveryPoint, journalEnd};
            sound = check(segment, entry, recoveryPoint, knownEnds);
            if (entry >= 0) {
                checkedFrom = Math.min(recoveryPoint, segment.endOffset());
            }
            segments.add(segment);
        }
        long end = segments.getLast().endOffset();
        if (end < recoveryPoint) {
            throw LogLoader.corrupt("the log ends at " + end + " but was synced up to " + recoveryPoint);
        }
        return new Recovered(
                segments, checkedFrom, end == recoveryPoint && !changed, changed, lastBaseOffset, leaderEpoch);
    }

    private boolean follows(Segment previous, long baseOffset) {
        return baseOffset == previous.endOffset() || listing.has(GapMarker.name(previous.endOffset(), baseOffset));
    }

    /** Reopens the segments of a log that this process unloaded at {@code endOffset}. */
    List<Segment> resume(long endOffset) {
        long[] bases = listing.offsets(SegmentFiles.LOG);
        if (bases.length == 0) {
            // the log has no segment file, because nothing was ever written
            return List.of(Segment.create(resources, listing.directory(), endOffset));
        }
        List<Segment> segments = trust(bases, bases.length - 1);
        Segment active = Segment.existing(resources, listing, bases[bases.length - 1]);
        check(active, active.trustedEntry(endOffset), endOffset);
        if (changed || active.endOffset() != endOffset) {
            throw LogLoader.corrupt("the log ends at " + active.endOffset() + " in its files, and ended at " + endOffset
                    + " when it was last used");
        }
        segments.add(active);
        return segments;
    }

    /** Opens the first {@code count} segments without validating their batches. */
    private List<Segment> trust(long[] bases, int count) {
        List<Segment> segments = new ArrayList<>(bases.length);
        for (int i = 0; i < count; i++) {
            Segment sealed = Segment.existing(resources, listing, bases[i]);
            sealed.trust(bases[i + 1], config.indexIntervalBytes());
            segments.add(sealed);
        }
        return segments;
    }

    /** Returns the index of the last segment that starts below the recovery point, or 0. */
    private static int firstChecked(long[] bases, long recoveryPoint) {
        int index = 0;
        while (index + 1 < bases.length && bases[index + 1] < recoveryPoint) {
            index++;
        }
        return index;
    }

    private boolean check(Segment segment, int entry, long recoveryPoint, long... knownEnds) {
        long size = segment.sizeBytes();
        SegmentScan scan = new SegmentScan(segment, size, leaderEpoch, knownEnds);
        boolean sound = scan.run(entry, config.indexIntervalBytes());
        if (entry >= 0 && segment.endOffset() < recoveryPoint) {
            // The scan from the index entry has ended below the recovery point. Either the index is wrong or synced
            // data is lost, so scan again from the segment's start.
            scan = new SegmentScan(segment, size, leaderEpoch, knownEnds);
            sound = scan.run(-1, config.indexIntervalBytes());
        }
        leaderEpoch = scan.leaderEpoch();
        lastBaseOffset = Math.max(lastBaseOffset, scan.lastBaseOffset());
        if (!sound && segment.endOffset() < recoveryPoint) {
            throw LogLoader.corrupt("the batch after offset " + segment.endOffset() + " of " + segment
                    + " is damaged, although the log was synced up to " + recoveryPoint);
        }
        if (!sound) {
            changed = true;
        }
        return sound;
    }

    private void drop(long baseOffset) {
        changed = true;
        for (String suffix : List.of(
                SegmentFiles.LOG, SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX, SegmentFiles.TRANSACTION_INDEX)) {
            String name = SegmentFiles.name(baseOffset, suffix);
            if (listing.has(name)) {
                Path file = listing.directory().resolve(name);
                Path target = file.resolveSibling(name + SegmentFiles.REPLACED);
                resources.disk().rename(file, target);
                retired.accept(target);
            }
        }
    }
}
