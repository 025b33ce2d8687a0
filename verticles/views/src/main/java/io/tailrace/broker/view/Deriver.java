// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.broker.view.Checkpoint.Place;
import io.tailrace.cluster.bus.LogCursor;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.gateway.rows.FilledColumns;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewKeys;
import io.tailrace.protocol.view.ViewStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a view's leader reads and writes. It has no clock, thread or I/O but the store that it is given.
 *
 * <p><b>Exactly once.</b> A batch ends with the source positions that it has reached, and a log has all of a batch or
 * none. The host calls {@link #derive} only when the store has applied the whole log. If the outcome of a write is
 * unknown, it drops the machine and starts another from the stored {@link Checkpoint}.
 */
final class Deriver {

    /** How long a {@linkplain ViewRecord note} is kept after all partitions have passed it. Late producers and restarted connectors need it. */
    static final long NOTE_RETENTION_MS = 3_600_000;

    private static final long EXPIRY_CHECK_MS = 60_000;
    private static final long EXPIRY_STEP_MS = 100;
    private static final int MAX_COMPARED_OFFSETS = 100;
    private static final int MAX_BACKLOG_READS = 4;
    private static final long MIN_QUEUE_BYTES = 16 << 10;
    private static final long MAX_QUEUE_BYTES = 1 << 20;

    /**
     * @param tombstonesMs how long the topic keeps tombstones; empty unless it is compacted
     * @param isImported whether a mirror or a restore writes it, with the gaps of the original
     */
    record Source(Uuid id, int partitions, OptionalLong tombstonesMs, boolean isImported) {}

    private final String name;
    private final Uuid viewId;
    private final int maxBatchBytes;
    private final List<SourcePartition> partitions = new ArrayList<>();
    private final Fill fill;
    private final FillReader fillReader;

    /** The columns that the stored rows have, or that the fill knows they lack. */
    private List<String> storedColumns;

    private @Nullable String savedFill;
    private ViewDefinition view;
    private Checkpoint saved;
    private Uuid sourceId;
    private long completeMs;

    /** Null while the source is missing, or has been replaced by a topic with fewer partitions. */
    private @Nullable Source source;

    private @Nullable Halt sourceHalt;
    private byte[] expiryFrom = ViewStore.AGES;
    private long expiryDueMs = Long.MIN_VALUE;
    private int firstPartition;
    private boolean hasMoreWork;

    Deriver(String name, Uuid viewId, ViewDefinition view, StoreReader store, int maxBatchBytes) {
        this.name = name;
        this.viewId = viewId;
        this.view = view;
        this.saved = ViewStore.checkpoint(store, viewId);
        this.savedFill = ViewStore.value(store, ViewKeys.FILL);
        this.fill = Fill.decode(savedFill);
        this.fillReader = new FillReader(fill);
        this.storedColumns = Stream.concat(FilledColumns.in(store, view.columns()).stream(), fill.columns().stream())
                .toList();
        this.maxBatchBytes = maxBatchBytes;
        this.sourceId = saved.sourceId();
        this.completeMs = saved.completeMs();
        saved.places().forEach(place -> partitions.add(new SourcePartition(partitions.size(), place)));
    }

    /** @param current the topic that has the source's name now */
    void configure(ViewDefinition definition, @Nullable Source current) {
        if (!definition.columns().equals(view.columns())) {
            partitions.forEach(SourcePartition::onOtherColumns);
            fillReader.reset();
        }
        if (!definition.equals(view)) {
            view = definition;
            partitions.forEach(SourcePartition::retryNow);
        }
        source = null;
        boolean isNew = sourceId.equals(Uuid.ZERO_UUID);
        boolean isCopy = isCopy();
        if (current == null) {
            sourceHalt = isNew || isCopy ? null : Halt.deletedSource(view.source());
        } else if (current.partitions < partitions.size()) {
            sourceHalt = Halt.otherSource(view.source());
        } else if (saved.contents().rows() > 0 && !view.columns().containsAll(storedColumns)) {
            sourceHalt = Halt.unlistedColumns(name, without(storedColumns, view.columns()));
        } else {
            if (!current.id.equals(sourceId)) {
                fillReader.reset();
                partitions.forEach(it -> it.onOtherTopic(
                        isCopy ? it.place().timestampMs() >= 0 : it.place().offset() > 0));
            }
            sourceHalt = null;
            source = current;
            sourceId = current.id;
            addPartitions(current);
        }
    }

    private static List<String> without(Collection<String> names, Collection<String> others) {
        return names.stream().filter(it -> !others.contains(it)).sorted().toList();
    }

    /** Waits for the comparisons, because the partitions of a topic that fails them would rule out the restored source. */
    private void addPartitions(Source from) {
        if (partitions.stream().noneMatch(it -> it.needsComparison)) {
            while (partitions.size() < from.partitions) {
                partitions.add(new SourcePartition(partitions.size(), Place.START));
            }
        }
    }

    /** Returns true if a mirror or a restore has written the view, and it has not found its source here yet. */
    private boolean isCopy() {
        return !saved.viewId().equals(viewId);
    }

    /** Returns the reads to begin. Each needs one {@link #onRead}. Queued changes take at most twice the budget. */
    List<SourceRead> reads(long budgetBytes, long nowMs) {
        if (source == null) {
            return List.of();
        }
        long share = Math.clamp(budgetBytes / partitions.size(), MIN_QUEUE_BYTES, MAX_QUEUE_BYTES);
        long backlogReads =
                partitions.stream().filter(SourcePartition::isReadingBacklog).count();
        List<SourceRead> reads = new ArrayList<>();
        for (SourcePartition partition : partitions.stream()
                .filter(it -> it.mayRead(share, nowMs))
                .sorted(Comparator.comparingLong(SourcePartition::askedMs))
                .toList()) {
            if (partition.isAtEnd() || backlogReads++ < MAX_BACKLOG_READS) {
                reads.add(partition.beginRead(share, nowMs));
            }
        }
        if (fill.isReading() && partitions.stream().noneMatch(it -> it.needsComparison)) {
            long windowBytes = Math.clamp(budgetBytes / 2, MIN_QUEUE_BYTES, MAX_QUEUE_BYTES);
            Optional.ofNullable(fillReader.beginRead(partitions, windowBytes, nowMs))
                    .ifPresent(reads::add);
        }
        return reads;
    }

    void onRead(SourceRead read, SourceRead.Result result, long nowMs, long wallMs) {
        if (read.isOfFill()) {
            fillReader.onRead(read, result, nowMs);
            return;
        }
        SourcePartition partition = partitions.get(read.partition());
        Source from = source;
        if (!partition.endRead(read) || from == null) {
            return;
        }
        if (result instanceof SourceRead.Failed it) {
            partition.onFailure(it.cause(), nowMs);
        } else if (partition.needsComparison && isCopy()) {
            compare(partition, read, result, nowMs);
            addPartitions(from);
        } else if (partition.needsComparison) {
            identify(partition, result, from, nowMs);
            addPartitions(from);
        } else if (result instanceof SourceRead.Changes it && !mayHaveMissed(partition, it, from, wallMs)) {
            boolean isCompacted = it.hasGap() && from.tombstonesMs.isPresent();
            partition.onChanges(
                    read, it, isCompacted ? Gap.foundIn(it.log(), from.isImported, wallMs) : null, nowMs, wallMs);
        } else if (partition.head() != null) {
            partition.onFailure("", nowMs); // A halt reports the stored position, so the queue must drain first.
        } else if (result instanceof SourceRead.OutOfRange it) {
            onOutOfRange(partition, it, nowMs);
        } else if (isSkipped(partition)) {
            partition.acceptsGaps = true;
        } else {
            partition.haltFor(
                    from.tombstonesMs.isPresent()
                            ? Halt.expiredTombstones(name, partition.index, read.offset())
                            : Halt.gap(name, partition.index, read.offset()),
                    nowMs);
        }
    }

    /** A copy of the source has the last derived record at the same offset, unless that has expired. */
    private void compare(SourcePartition partition, SourceRead read, SourceRead.Result result, long nowMs) {
        partition.needsComparison = result instanceof SourceRead.Changes found
                && found.changes().stream()
                        .anyMatch(it -> it.offset() == read.offset()
                                && it.stamp().timestampMs() != partition.place().timestampMs());
        if (partition.needsComparison) {
            partition.haltFor(Halt.otherSource(view.source()), nowMs);
        }
    }

    /**
     * Continues with a topic that has replaced the source only if it proves to be a restored copy. A new topic of that name
     * is more likely, so unlike {@link #compare}, this does not take a missing record as a match.
     */
    private void identify(SourcePartition partition, SourceRead.Result result, Source from, long nowMs) {
        Place place = partition.place();
        boolean isSame = false;
        if (result instanceof SourceRead.OutOfRange log) {
            // The copy of a source whose derived records have all expired begins where the view has stopped.
            isSame = log.logStart() > partition.comparedOffset && log.logStart() <= place.offset();
        } else if (result instanceof SourceRead.Changes found && found.log().highWatermark() >= place.offset()) {
            Optional<Change> last = found.changes().stream()
                    .filter(it -> it.offset() == partition.comparedOffset)
                    .findFirst();
            if (last.isEmpty() && partition.comparedOffset > Math.max(0, place.offset() - MAX_COMPARED_OFFSETS)) {
                partition.comparedOffset--;
                return;
            }
            isSame = last.isPresent() && last.get().stamp().timestampMs() == place.timestampMs();
        }
        partition.comparedOffset = place.offset() - 1;
        if (isSame) {
            partition.onOtherTopic(false);
        } else if (from.isImported) {
            partition.onFailure("it is still being restored or mirrored", nowMs);
        } else {
            partition.haltFor(Halt.otherSource(view.source()), nowMs);
        }
    }

    /** The first build accepts gaps in an uncompacted topic, which may have been compacted once. */
    private boolean mayHaveMissed(SourcePartition partition, SourceRead.Changes found, Source from, long wallMs) {
        if (!found.hasGap() || partition.acceptsGaps) {
            return false;
        }
        return from.tombstonesMs.isPresent()
                ? saved.contents().rows() > 0 && wallMs - completeMs > from.tombstonesMs.getAsLong()
                : saved.isBuilt() && !from.isImported;
    }

    private void onOutOfRange(SourcePartition partition, SourceRead.OutOfRange log, long nowMs) {
        Place place = partition.place();
        long offset = place.offset();
        boolean isGone = offset < log.logStart();
        boolean isUnread = !saved.isBuilt() && place.timestampMs() < 0;
        if (offset == log.logStart() && log.commonEnd() >= offset && place.leaderEpoch() >= 0) {
            // The derived records have expired, and their epoch with them.
            partition.continueAt(new Place(offset, -1, place.timestampMs()));
        } else if (isSkipped(partition) || (isGone && isUnread && view.acceptsIncomplete())) {
            partition.continueAt(new Place(Math.max(log.logStart(), Math.min(offset, log.commonEnd())), -1, -1));
        } else if (isGone && isUnread) {
            partition.haltFor(Halt.startGone(name, partition.index, offset, log.logStart()), nowMs);
        } else {
            partition.haltFor(
                    isGone ? Halt.gap(name, partition.index, offset) : Halt.ahead(name, partition.index, offset),
                    nowMs);
        }
    }

    private boolean isSkipped(SourcePartition partition) {
        return view.skips().getOrDefault(partition.index, -1L)
                == partition.place().offset();
    }

    /** Call this whenever the store has applied all batches so far. Returns the state that it reflects. */
    ViewProgress settle(long nowMs, long wallMs) {
        partitions.forEach(SourcePartition::settle);
        if (saved.contents().rows() == 0
                && completeMs == 0
                && partitions.stream().anyMatch(it -> it.head() != null)) {
            completeMs = wallMs;
        } else if (currentMs() != SourcePartition.NEVER) {
            completeMs = wallMs - (nowMs - currentMs());
        }
        long done = 0;
        long lag = source == null ? -1 : 0;
        String hindrance = source == null ? "its source " + view.source() + " does not exist yet" : "";
        for (SourcePartition partition : partitions) {
            LogCursor.Bounds log = partition.log();
            long offset = partition.place().offset();
            done += Math.max(0, offset - (log == null ? 0 : log.start()));
            lag = log == null || lag < 0 ? -1 : lag + Math.max(0, log.highWatermark() - offset);
            hindrance = hindrance.isEmpty() ? partition.hindrance() : hindrance;
        }
        return new ViewProgress(saved, currentMs(), done, lag, halt(), hindrance, filled());
    }

    private ViewStatus.Columns filled() {
        if (!fill.isOpen()) {
            return new ViewStatus.Columns(storedColumns, List.of(), 0, false, "");
        }
        return new ViewStatus.Columns(
                without(storedColumns, fill.columns()),
                List.copyOf(fill.columns()),
                fill.lackingRows(),
                !fill.isReading(),
                fill.isReading() ? fillReader.hindrance() : fill.obstacle());
    }

    private long currentMs() {
        return partitions.stream().mapToLong(SourcePartition::currentMs).min().orElse(SourcePartition.NEVER);
    }

    /** Merges the halts that have the same remedy, so that one command resumes all their partitions. */
    private @Nullable Halt halt() {
        List<Halt> halts = partitions.stream()
                .map(SourcePartition::halt)
                .filter(Objects::nonNull)
                .toList();
        if (sourceHalt != null || halts.isEmpty()) {
            return sourceHalt;
        }
        Halt first = halts.getFirst();
        List<String> skips = halts.stream()
                .filter(it -> it.remedy().equals(first.remedy()) && !it.skip().isEmpty())
                .map(Halt::skip)
                .toList();
        String others = skips.size() > 1 ? " (" + skips.size() + " partitions are affected)" : "";
        return new Halt(first.cause() + others, first.remedy(), String.join(",", skips));
    }

    /** Returns the next batch, which may be empty. Call {@link #settle} first. */
    List<ViewRecord> derive(StoreReader store, long nowMs) {
        hasMoreWork = false;
        if (source == null || partitions.stream().anyMatch(it -> it.needsComparison)) {
            return List.of();
        }
        ViewBatch batch = new ViewBatch(view, store, saved.contents(), fill, maxBatchBytes, partitions);
        if (beginFill()) {
            hasMoreWork = true; // No store may show a row with a new column before it knows that others lack it.
        } else {
            addChanges(batch, nowMs);
        }
        fill.settle();
        if (!fill.isReading()) {
            fillReader.reset();
        }
        String fillNote = fill.encode();
        if (!Objects.equals(fillNote, savedFill)) {
            savedFill = fillNote;
            batch.records().add(new ViewRecord(ViewKeys.FILL, fillNote, null));
        }
        List<Place> places = partitions.stream().map(SourcePartition::place).toList();
        boolean isBuilt = saved.isBuilt() || currentMs() != SourcePartition.NEVER;
        if (batch.records().isEmpty()
                && saved.equals(
                        new Checkpoint(viewId, sourceId, places, isBuilt, saved.completeMs(), batch.contents()))) {
            return List.of();
        }
        saved = new Checkpoint(viewId, sourceId, places, isBuilt, completeMs, batch.contents());
        batch.records().add(new ViewRecord(ViewRecord.CHECKPOINT, saved.encode(fill.isOpen()), null));
        return batch.records();
    }

    /** Takes over the columns of the definition, and returns true if the stored rows lack any of them. */
    private boolean beginFill() {
        if (storedColumns.equals(view.columns())) {
            return false;
        }
        List<String> added = without(view.columns(), storedColumns);
        storedColumns = view.columns();
        if (added.isEmpty() || saved.contents().rows() == 0) {
            return false;
        }
        fill.add(added, saved.contents().rows());
        fillReader.reset();
        return true;
    }

    private void addChanges(ViewBatch batch, long nowMs) {
        if (nowMs >= expiryDueMs) {
            byte[] next = batch.expire(completeMs - NOTE_RETENTION_MS, expiryFrom);
            expiryFrom = next == null ? ViewStore.AGES : next;
            expiryDueMs = nowMs + (next == null ? EXPIRY_CHECK_MS : EXPIRY_STEP_MS);
        }
        firstPartition = (firstPartition + 1) % partitions.size();
        for (int i = 0; i < partitions.size(); i++) {
            drain(partitions.get((firstPartition + i) % partitions.size()), batch, nowMs);
        }
        hasMoreWork = batch.isFull();
        if (fillReader.isReady(partitions)) {
            batch.fill(() -> fillReader.next(partitions.size()));
        }
    }

    /**
     * Returns the bounds of all source partitions if the machine has nothing to do until one of them changes, or until
     * {@link #expiryDueMs}. Otherwise returns an empty list.
     */
    List<LogCursor.Bounds> idleAt() {
        return source != null
                        && !hasMoreWork
                        && !fill.isReading()
                        && partitions.stream().allMatch(SourcePartition::isIdle)
                ? partitions.stream()
                        .map(it -> Objects.requireNonNull(it.log()))
                        .toList()
                : List.of();
    }

    /** @param unchangedMs returns when a partition was last known to have the bounds of {@link #idleAt} */
    void endIdling(IntToLongFunction unchangedMs) {
        partitions.forEach(it -> it.onUnchanged(unchangedMs.applyAsLong(it.index)));
    }

    long expiryDueMs() {
        return expiryDueMs;
    }

    /** Returns true if {@link #derive} has stopped at its limit, although its batch may be empty. */
    boolean hasMoreWork() {
        return hasMoreWork || (source != null && fillReader.isReady(partitions));
    }

    private void drain(SourcePartition partition, ViewBatch batch, long nowMs) {
        for (Change change = partition.head(); change != null && !batch.isFull(); change = partition.head()) {
            Obstacle obstacle = batch.obstacle(change);
            if (obstacle != null && change.offset() > view.skips().getOrDefault(partition.index, -1L)) {
                partition.haltFor(Halt.at(name, change, obstacle), nowMs);
                return;
            }
            if (change.action() instanceof Change.Truncate(boolean ownsTopic)) {
                byte[] next = batch.truncate(change, ownsTopic, partition.truncationFrom);
                if (next != null) {
                    partition.truncationFrom = next;
                    return;
                }
            } else if (batch.dependsOnOthers(change)
                    && partitions.stream()
                            .anyMatch(it -> it.index != partition.index && !it.hasPassedHeadOf(partition, nowMs))) {
                return;
            } else {
                batch.apply(change);
            }
            partition.advance();
        }
    }

    long queuedBytes() {
        return fillReader.queuedBytes()
                + partitions.stream().mapToLong(SourcePartition::queuedBytes).sum();
    }
}
