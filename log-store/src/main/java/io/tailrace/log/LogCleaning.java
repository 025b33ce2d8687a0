// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.compaction.ClaimedPlan;
import io.tailrace.log.compaction.CleanableLog;
import io.tailrace.log.compaction.CleaningClaim;
import io.tailrace.log.compaction.CompactionPlan;
import io.tailrace.log.compaction.CompactionPolicy;
import io.tailrace.log.compaction.CompactionResult.Replacement;
import io.tailrace.log.compaction.LastBatch;
import io.tailrace.log.compaction.SealedSegment;
import io.tailrace.log.compaction.SegmentSwap;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.producer.ProducerDescription;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import io.tailrace.log.segment.Segments;
import io.tailrace.log.txn.AbortedTransaction;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/**
 * The compaction state of one log. It describes the log's segments to the cleaner, swaps in cleaned segments, and
 * tracks the offset up to which the log is compacted. A {@link io.tailrace.log.compaction.CompactionTask} does the work
 * on another thread.
 */
final class LogCleaning {

    /**
     * How often a log that is not loaded is checked for compaction. Compaction can become due without any write, just
     * because time passes.
     */
    private static final long IDLE_CHECK_INTERVAL_MS = 3_600_000;

    private static final long NEVER = -1;

    private final LogState state;
    private long checkedAtMs = NEVER;
    private long cleanedEndOffset;
    private @Nullable CleaningClaim claim;
    private boolean isPaused;

    LogCleaning(LogState state, long cleanedEndOffset) {
        this.state = state;
        this.cleanedEndOffset = cleanedEndOffset;
    }

    /** Returns the offset up to which the log has been compacted, exclusive. */
    long cleanedEndOffset() {
        return cleanedEndOffset;
    }

    /** Implements {@link PartitionLog#dirtyRatio}: returns the uncompacted fraction of the log if compaction is due. */
    OptionalDouble dirtyRatio(long highWatermark, long nowMs) {
        if (!isCleanable()) {
            return OptionalDouble.empty();
        }
        LoadedLog loaded = state.loaded();
        checkedAtMs = nowMs;
        if (loaded.segments().all().size() == 1) {
            return OptionalDouble.empty();
        }
        CompactionPlan plan = CompactionPolicy.plan(
                snapshot(loaded, highWatermark, Long.MAX_VALUE, List.of(), Map.of()),
                state.shard().timestamp(nowMs));
        return plan.isDue() ? OptionalDouble.of(plan.dirtyRatio()) : OptionalDouble.empty();
    }

    private boolean isCleanable() {
        return !isPaused
                && state.config().compaction().compacts()
                && state.fault() == null
                && (claim == null || !claim.hasFailed());
    }

    /** Implements {@link PartitionLog#mayBeDirty}: checks, without loading the log, whether it may need compaction. */
    boolean mayBeDirty(long nowMs) {
        if (!isCleanable()) {
            return false;
        }
        if (state.inMemory() != null) {
            return true;
        }
        boolean isKnown =
                checkedAtMs != NEVER && state.usedAtMs() < checkedAtMs && nowMs - checkedAtMs < IDLE_CHECK_INTERVAL_MS;
        if (isKnown) {
            return false;
        }
        SegmentListing listing = new SegmentListing(
                state.shard().resources().disk(), state.files().directory());
        boolean hasSealed = listing.offsets(SegmentFiles.LOG).length > 1;
        if (!hasSealed) {
            checkedAtMs = nowMs;
        }
        return hasSealed;
    }

    /** Implements {@link PartitionLog#claimForCleaning}: returns a plan for a compaction pass if one is due. */
    Optional<ClaimedPlan> claim(long highWatermark, long keepsDeletionsFrom, long nowMs) {
        if (dirtyRatio(highWatermark, nowMs).isEmpty()) {
            return Optional.empty();
        }
        LoadedLog loaded = state.loaded();
        Segments segments = loaded.segments();
        Map<Long, LastBatch> lastBatches = new HashMap<>();
        for (ProducerDescription producer : loaded.producers().describe()) {
            lastBatches.put(producer.producerId(), LastBatch.of(producer));
        }
        List<AbortedTransaction> aborted = segments.aborted(
                segments.first().baseOffset(), segments.active().baseOffset());
        revokeClaim();
        CleaningClaim given = new CleaningClaim();
        claim = given;
        return Optional.of(new ClaimedPlan(
                CompactionPolicy.plan(
                        snapshot(loaded, highWatermark, keepsDeletionsFrom, aborted, lastBatches),
                        state.shard().timestamp(nowMs)),
                given));
    }

    private CleanableLog snapshot(
            LoadedLog loaded,
            long highWatermark,
            long keepsDeletionsFrom,
            List<AbortedTransaction> aborted,
            Map<Long, LastBatch> lastBatches) {
        Segments segments = loaded.segments();
        List<SealedSegment> sealed = new ArrayList<>();
        for (int i = 0; i + 1 < segments.all().size(); i++) {
            Segment segment = segments.all().get(i);
            sealed.add(new SealedSegment(
                    segment.baseOffset(),
                    segments.upperBound(i),
                    segment.sizeBytes(),
                    segment.firstTimestampMs(),
                    segment.maxTimestampMs()));
        }
        loaded.producers().onHighWatermark(highWatermark);
        return new CleanableLog(
                state.files().directory(),
                state.config(),
                sealed,
                new CleanableLog.Bounds(
                        state.logStartOffset(),
                        cleanedEndOffset,
                        segments.active().baseOffset(),
                        loaded.producers().lastStableOffset(highWatermark),
                        keepsDeletionsFrom),
                aborted,
                lastBatches);
    }

    /**
     * Implements {@link PartitionLog#takeIn}: replaces segments with their compacted version.
     *
     * <p>Blocks for a few renames and directory syncs. If one of them fails, the log goes offline, because only the
     * recovery at the next start can tell which segments exist.
     */
    boolean takeIn(CleaningClaim presented, Replacement replacement) {
        Disk disk = state.shard().resources().disk();
        Path directory = state.files().directory();
        if (!isHeld(presented)) {
            return false;
        }
        Segments segments = state.loaded().segments();
        int from = Math.max(0, segments.floor(replacement.baseOffset()));
        int to = Math.min(
                segments.all().size() - 1, from + replacement.replaced().size());
        List<Long> sealed = segments.all().subList(from, Math.max(from, to)).stream()
                .map(Segment::baseOffset)
                .toList();
        if (!replacement.fits(sealed) || !SegmentSwap.isReady(disk, directory, replacement)) {
            // abort the whole compaction pass, because its later segments may be swapped in only after this one
            revokeClaim();
            return false;
        }
        segments.replace(
                replacement.replaced(),
                replacement.endOffset(),
                state.config().segments().indexIntervalBytes(),
                () -> {
                    SegmentSwap.commit(disk, directory, replacement);
                    SegmentSwap.finish(disk, directory, replacement).forEach(state::retire);
                });
        state.sizeBytes(segments.sizeBytes());
        return true;
    }

    /** Implements {@link PartitionLog#cleanedTo}: records the end of a finished compaction pass. */
    boolean cleanedTo(CleaningClaim presented, long endOffset) {
        if (!isHeld(presented)) {
            return false;
        }
        cleanedEndOffset = endOffset;
        claim = null;
        return true;
    }

    @SuppressWarnings("ReferenceEquality") // claims are compared by identity
    private boolean isHeld(CleaningClaim presented) {
        return claim == presented && !presented.isVoid() && state.fault() == null;
    }

    /** Returns true while the log is being compacted, or compaction is paused because the log is being moved. */
    boolean isBusy() {
        return isPaused || (claim != null && !claim.isVoid());
    }

    /** Aborts a running compaction pass, so that its results can no longer be applied to the log. */
    void revokeClaim() {
        CleaningClaim given = claim;
        claim = null;
        if (given != null) {
            given.revoke();
        }
    }

    /**
     * Aborts and suspends compaction until {@link #resume}, so that the segments do not change while they are copied to
     * another directory.
     */
    void pause() {
        revokeClaim();
        isPaused = true;
    }

    void resume() {
        isPaused = false;
    }

    /**
     * Handles a truncation of the log to {@code endOffset}. Records that are appended from there on count as not yet
     * compacted, so that their tombstones still remove older records.
     */
    void cutTo(long endOffset) {
        revokeClaim();
        cleanedEndOffset = Math.min(cleanedEndOffset, endOffset);
    }
}
