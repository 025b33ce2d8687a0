// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The backup of one partition: extents that cover its offsets from {@code start} to {@code end}, except those
 * that are {@link #missing}.
 *
 * @param start the log start offset; it may lie inside the first extent
 * @param lastEpoch the leader epoch of the last batch, or -1
 * @param checkedEpoch the last leader epoch in which the log was confirmed to have these batches, or -1
 * @param begunMs the time at which this backup of the partition was started
 * @param wholeBytes the size after the last rewrite of the whole log
 * @param lastChecksum the checksum of the last batch, with which a later run detects a log that has other records at
 *     these offsets; 0 if unknown
 * @param skipped the ranges that the cluster had lost when the backup reached them, in offset order. They only explain
 *     the gaps between the extents, because an earlier release drops this list
 */
public record PartitionCopy(
        Uuid topicId,
        int partition,
        long start,
        long end,
        int lastEpoch,
        int checkedEpoch,
        long begunMs,
        long wholeBytes,
        List<Extent> extents,
        long lastChecksum,
        List<MissingRange> skipped) {

    /** Further ranges are skipped without their reason, because each catalog has this list. */
    private static final int MAX_SKIPPED = 100;

    public static PartitionCopy empty(PartitionKey partition, long start, long nowMs) {
        return new PartitionCopy(
                partition.topicId(), partition.partition(), start, start, -1, -1, nowMs, 0, List.of(), 0, List.of());
    }

    public long bytes() {
        return extents.stream().mapToLong(Extent::bytes).sum();
    }

    /** Returns a copy without the records below an offset, which must not exceed the end. */
    public PartitionCopy startingAt(long offset) {
        if (offset <= start) {
            return this;
        }
        List<Extent> kept = extents.stream().filter(it -> it.to() > offset).toList();
        return new PartitionCopy(
                        topicId,
                        partition,
                        offset,
                        end,
                        lastEpoch,
                        checkedEpoch,
                        begunMs,
                        wholeBytes,
                        kept,
                        lastChecksum,
                        skipped)
                .pruned();
    }

    /** Returns a copy with more extents at its end, which the leader of {@code leaderEpoch} has uploaded. */
    public PartitionCopy continued(List<Extent> more, int epochOfLastBatch, long checksum, int leaderEpoch) {
        List<Extent> all = Stream.concat(extents.stream(), more.stream()).toList();
        long reached = more.isEmpty() ? end : more.getLast().to();
        return new PartitionCopy(
                topicId,
                partition,
                start,
                reached,
                epochOfLastBatch,
                leaderEpoch,
                begunMs,
                wholeBytes,
                all,
                more.isEmpty() ? lastChecksum : checksum,
                skipped);
    }

    /** Returns a copy in which these extents replace those that they overlap. */
    public PartitionCopy replacing(List<Extent> newer) {
        return with(overlaid(extents, newer)).pruned();
    }

    /** Returns a copy that ends at {@code to}, and lacks the records from the current end on. */
    public PartitionCopy skipping(long to, String reason) {
        List<MissingRange> all = Stream.concat(skipped.stream(), Stream.of(new MissingRange(end, to, 0, reason)))
                .limit(MAX_SKIPPED)
                .toList();
        return new PartitionCopy(topicId, partition, start, to, -1, checkedEpoch, begunMs, wholeBytes, extents, 0, all);
    }

    /** Returns a copy for a read that begins at an offset, which may lie below the start if an extent still has it. */
    public PartitionCopy readFrom(long offset) {
        List<Extent> kept = extents.stream().filter(it -> it.to() > offset).toList();
        return new PartitionCopy(
                topicId,
                partition,
                offset,
                end,
                lastEpoch,
                checkedEpoch,
                begunMs,
                wholeBytes,
                kept,
                lastChecksum,
                skipped);
    }

    /** Returns the ranges that no extent covers, in offset order. */
    public List<MissingRange> missing() {
        List<MissingRange> missing = new ArrayList<>();
        long covered = start;
        for (Extent extent : extents) {
            explain(covered, extent.from(), missing);
            covered = extent.to();
        }
        explain(covered, end, missing);
        return missing;
    }

    private void explain(long from, long to, List<MissingRange> missing) {
        long next = from;
        for (int i = 0; i < skipped.size() && next < to; i++) {
            MissingRange known = skipped.get(i);
            if (known.from() <= next && next < known.to()) {
                missing.add(new MissingRange(next, Math.min(to, known.to()), 0, known.reason()));
                next = missing.getLast().to();
            }
        }
        if (next < to) {
            missing.add(new MissingRange(next, to, 0, "the catalog lists no object for them"));
        }
    }

    private PartitionCopy pruned() {
        return skipped.isEmpty()
                ? this
                : new PartitionCopy(
                        topicId,
                        partition,
                        start,
                        end,
                        lastEpoch,
                        checkedEpoch,
                        begunMs,
                        wholeBytes,
                        extents,
                        lastChecksum,
                        missing().stream().limit(MAX_SKIPPED).toList());
    }

    /** Returns a copy whose {@code wholeBytes} is its current size. Call this after a rewrite of the whole log. */
    public PartitionCopy renewed() {
        return new PartitionCopy(
                topicId,
                partition,
                start,
                end,
                lastEpoch,
                checkedEpoch,
                begunMs,
                bytes(),
                extents,
                lastChecksum,
                skipped);
    }

    /** Returns this copy with only the extents that {@code base} lacks. */
    PartitionCopy changesSince(@Nullable PartitionCopy base) {
        if (base == null || base.begunMs != begunMs) {
            return this;
        }
        Set<Extent> known = new HashSet<>(base.extents);
        return with(extents.stream().filter(it -> !known.contains(it)).toList());
    }

    /** Rebuilds the full copy from {@code base} and this result of {@link #changesSince}. */
    PartitionCopy appliedTo(@Nullable PartitionCopy base) {
        return base == null || base.begunMs != begunMs ? this : with(overlaid(base.extents, extents));
    }

    private List<Extent> overlaid(List<Extent> older, List<Extent> newer) {
        NavigableMap<Long, Extent> byOffset = new TreeMap<>();
        newer.forEach(it -> byOffset.put(it.from(), it));
        for (Extent old : older) {
            Map.Entry<Long, Extent> before = byOffset.lowerEntry(old.to());
            if (before == null || before.getValue().to() <= old.from()) {
                byOffset.put(old.from(), old);
            }
        }
        return byOffset.values().stream().filter(it -> it.to() > start).toList();
    }

    private PartitionCopy with(List<Extent> changed) {
        return new PartitionCopy(
                topicId,
                partition,
                start,
                end,
                lastEpoch,
                checkedEpoch,
                begunMs,
                wholeBytes,
                changed,
                lastChecksum,
                skipped);
    }
}
