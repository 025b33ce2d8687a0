// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.segment.Segments;

/** Removes records from a log: at the end where the leader's history differs, and at the start where they have expired. */
record LogCut(LogState state, Staging staging) {

    /** See {@link PartitionLog#truncateTo}. */
    long truncateTo(long offset) {
        if (offset >= state.logEndOffset()) {
            LoadedLog loaded = state.loaded();
            loaded.epochs().truncateFromEnd(offset);
            state.tickets().epochsCut(loaded.epochs());
            return state.logEndOffset();
        }
        staging.requireEmpty();
        LoadedLog loaded = state.loaded();
        long end = loaded.segments().endIfTruncatedTo(offset);
        if (end < state.logStartOffset()) {
            truncateFullyAndStartAt(
                    state.logStartOffset()); // even the batch that contains the log start offset is removed
            return state.logStartOffset();
        }
        state.tickets().beforeCut(loaded, end, state.logStartOffset());
        cut(loaded, loaded.segments().truncateTo(offset, state.config().segments()));
        return state.logEndOffset();
    }

    /** See {@link PartitionLog#truncateFullyAndStartAt}. */
    void truncateFullyAndStartAt(long offset) {
        staging.requireEmpty();
        LoadedLog loaded = state.loaded();
        state.tickets().beforeCut(loaded, 0, offset);
        loaded.segments().restartAt(offset);
        loaded.epochs().clear();
        state.startAt(offset);
        state.files().removeSnapshots(any -> true); // the snapshots describe a history that no longer applies
        cut(loaded, offset);
        state.syncs().syncedTo(offset); // no data below this offset can be lost
    }

    private void cut(LoadedLog loaded, long endOffset) {
        state.endAt(endOffset);
        loaded.epochs().truncateFromEnd(endOffset);
        state.tickets().epochsCut(loaded.epochs());
        state.syncs().truncatedTo(endOffset);
        state.cleaning().cutTo(endOffset);
        state.files().removeSnapshots(offset -> offset > endOffset);
        loaded.segments().unsynced().directory();
        loaded.segments().flushIndexes();
        state.shard().unsynced().add(state.log());
        state.reload(loaded.epochs()); // rebuilds the producer state from the remaining batches
    }

    /** See {@link PartitionLog#advanceLogStart}. */
    void advanceLogStart(long offset) {
        if (offset > state.logEndOffset()) {
            throw new IllegalArgumentException("log start " + offset + " above the log end " + state.logEndOffset());
        }
        if (offset > state.logStartOffset()) {
            LoadedLog loaded = state.loaded();
            state.startAt(offset);
            loaded.producers().onLogStart(offset);
            loaded.epochs().truncateFromStart(offset);
            state.shard().movedStarts().put(state.partition(), offset);
            state.shard().requestCheckpoint(state.partition());
        }
    }

    /** See {@link PartitionLog#deleteOldSegments}. */
    int deleteOldSegments(LogConfig.RetentionConfig retention, long nowMs, long highWatermark) {
        staging.requireEmpty();
        Segments segments = state.loaded().segments();
        int dropped = RetentionPass.run(state, retention, highWatermark, nowMs);
        if (dropped > 0) {
            state.sizeBytes(segments.sizeBytes());
            long base = segments.first().baseOffset();
            advanceLogStart(Math.max(base, state.logStartOffset()));
            state.files().removeSnapshots(offset -> offset < base);
            state.syncs().filesChanged();
            state.shard().unsynced().add(state.log());
        }
        return dropped;
    }
}
