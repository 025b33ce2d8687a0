// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.BackupCall.Reached;
import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PartitionCopy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A range of a partition that is already in the store, and is being uploaded again to replace its extents.
 *
 * <p>This happens for four reasons. Each restore point adds a small extent to a quiet partition, so 16 small extents
 * of one level are merged into one of the next level. A compacted log is uploaded again when its backup has doubled in
 * size, or has many small extents. Damaged objects are replaced. And a range that was skipped is filled when the cluster has its records again.
 *
 * @param level the merge level of the new extents; {@link Extent#FINAL} if the range is the whole log
 * @param begunMs the start time; none of the new objects is older
 * @param uploaded the extents that are uploaded so far
 */
record Rewrite(long from, long to, int level, long begunMs, List<Extent> uploaded) {

    private static final int MERGE_FACTOR = 16;
    private static final int EXTENTS_SEARCHED = 8 * MERGE_FACTOR;
    private static final long SMALL_BYTES = 16 << 20;

    /**
     * Limits the number of small extents of a compacted log, by charging each this fraction of {@code slackBytes}.
     * Old extents cannot be merged once their offsets have been compacted, so they would otherwise accumulate.
     */
    private static final int EXTENTS_PER_SLACK = 128;

    /** No merge reaches this level, so it marks the extents that fill a skipped range. */
    private static final int FILL_LEVEL = 100;

    /**
     * Returns the rewrite that a partition's backup needs, if any.
     *
     * @param slackBytes how much the backup of a compacted log may grow beyond twice its size before it is uploaded
     *     again
     * @param localFrom earlier records are not merged, because they may have to be downloaded from the remote store
     */
    static Optional<Rewrite> due(PartitionCopy copy, boolean isCompacted, long slackBytes, long localFrom, long nowMs) {
        long chargedBytes = copy.bytes() + copy.extents().size() * slackBytes / EXTENTS_PER_SLACK;
        if (isCompacted && chargedBytes > 2 * copy.wholeBytes() + slackBytes) {
            return Optional.of(new Rewrite(copy.start(), copy.end(), Extent.FINAL, nowMs, List.of()));
        }
        List<Extent> extents = copy.extents();
        for (int first = Math.max(0, extents.size() - EXTENTS_SEARCHED);
                first + MERGE_FACTOR <= extents.size();
                first++) {
            List<Extent> some = extents.subList(first, first + MERGE_FACTOR);
            int level = some.getFirst().level();
            if (level != Extent.FINAL
                    && some.getFirst().from() >= localFrom
                    && some.stream().allMatch(it -> it.level() == level)
                    && some.stream().mapToLong(Extent::bytes).sum() < SMALL_BYTES) {
                long from = Math.max(copy.start(), some.getFirst().from());
                return Optional.of(new Rewrite(from, some.getLast().to(), level + 1, nowMs, List.of()));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns a rewrite that replaces the first damaged extents, together with short intact ranges between them. It
     * covers the whole log if a damaged extent may contain compacted data.
     */
    static Optional<Rewrite> repair(PartitionCopy copy, Set<ObjectId> damaged, long nowMs) {
        Extent first = null;
        long to = 0;
        long intactBytes = 0;
        long covered = copy.start();
        for (Extent extent : copy.extents()) {
            if (first != null && extent.from() > covered) {
                break; // the skipped records cannot be read
            }
            covered = extent.to();
            if (!damaged.contains(extent.object())) {
                intactBytes += extent.bytes();
            } else if (extent.level() == Extent.FINAL) {
                return Optional.of(new Rewrite(copy.start(), copy.end(), Extent.FINAL, nowMs, List.of()));
            } else if (first == null || intactBytes < SMALL_BYTES) {
                first = first == null ? extent : first;
                to = extent.to();
                intactBytes = 0;
            }
        }
        return first == null
                ? Optional.empty()
                : Optional.of(new Rewrite(
                        Math.max(copy.start(), first.from()),
                        to,
                        Math.min(first.level(), FILL_LEVEL - 1),
                        nowMs,
                        List.of()));
    }

    /** Returns a rewrite of one of the skipped ranges. They take turns, because some may stay lost. */
    static Optional<Rewrite> fill(PartitionCopy copy, int turn, long nowMs) {
        List<MissingRange> missing = copy.missing();
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        MissingRange range = missing.get(Math.floorMod(turn, missing.size()));
        return Optional.of(new Rewrite(range.from(), range.to(), FILL_LEVEL, nowMs, List.of()));
    }

    /** Returns a finished rewrite of what is uploaded, if this one fills a skipped range and has met another loss. */
    Rewrite endedBy(Reached reached) {
        return isFill() && reached.lost().isPresent() && !uploaded.isEmpty()
                ? new Rewrite(from, next(), level, begunMs, uploaded)
                : this;
    }

    /** Returns the offset at which the upload continues. */
    long next() {
        return uploaded.isEmpty() ? from : uploaded.getLast().to();
    }

    boolean isFill() {
        return level == FILL_LEVEL;
    }

    boolean isDone() {
        return !uploaded.isEmpty() && next() == to;
    }

    /**
     * Returns true if this partial rewrite has met a compacted range. Unless its records are young ({@link RecordAges}), it might then lack
     * tombstones or transaction markers that apply to records in earlier extents, and must be discarded.
     */
    boolean isInvalidatedBy(Reached reached) {
        return level != Extent.FINAL && !isFill() && reached.compactedAt() >= 0;
    }

    Rewrite continued(Reached reached) {
        Stream<Extent> more = reached.extents().stream().map(it -> it.atLevel(level));
        return new Rewrite(
                from, to, level, begunMs, Stream.concat(uploaded.stream(), more).toList());
    }

    /** Returns the partition's backup with the extents of this finished rewrite in place of the old ones. */
    PartitionCopy finished(PartitionCopy copy) {
        PartitionCopy changed = copy.replacing(uploaded);
        return level == Extent.FINAL ? changed.renewed() : changed;
    }

    /** Returns the partition's backup with this range marked so that it is never merged again. */
    PartitionCopy abandoned(PartitionCopy copy) {
        return copy.replacing(copy.extents().stream()
                .filter(it -> it.to() > from && it.to() <= to)
                .map(it -> it.atLevel(Extent.FINAL))
                .toList());
    }
}
