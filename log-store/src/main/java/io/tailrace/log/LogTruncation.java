// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.StorageException;
import io.tailrace.log.producer.ProducerDescription;
import io.tailrace.log.producer.ProducerSnapshot;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.segment.Segments;
import java.util.List;

/**
 * Removes records from a log. It truncates the end when the log diverges from the leader's, and deletes the start when
 * records expire.
 */
record LogTruncation(LogState state, Staging staging) {

    /**
     * Implements {@link PartitionLog#truncateTo}: removes the batch that contains {@code offset} and all later ones.
     */
    long truncateTo(long offset) {
        return truncateTo(offset, () -> {});
    }

    /** @param beforeCut runs when recovery expects the truncation, and may take away the segments that it drops */
    long truncateTo(long offset, Runnable beforeCut) {
        if (offset >= state.logEndOffset()) {
            LoadedLog loaded = state.loaded();
            loaded.epochs().truncateFromEnd(offset);
            state.tickets().epochsRewritten(loaded.epochs());
            return state.logEndOffset();
        }
        staging.requireEmpty();
        LoadedLog loaded = state.loaded();
        long end = loaded.segments().endIfTruncatedTo(offset);
        if (end < state.logStartOffset()) {
            truncateFullyAndStartAt(
                    // the truncation also removes the batch that contains the log start offset, so nothing remains
                    state.logStartOffset(), beforeCut);
            return state.logStartOffset();
        }
        keepProducersOfDeletedBatches(loaded, end);
        state.tickets().beforeTruncation(loaded, end, state.orderedStartOffset());
        complete(beforeCut);
        complete(() ->
                cut(loaded, loaded.segments().truncateTo(offset, state.config().segments())));
        return state.logEndOffset();
    }

    /**
     * Writes a producer snapshot at the log's start, if a truncation to {@code end} would leave none. A replay cannot find the
     * batches that retention has deleted, and their producers may still retry them.
     */
    private void keepProducersOfDeletedBatches(LoadedLog loaded, long end) {
        long start = state.logStartOffset();
        List<ProducerDescription> deleted = loaded.producers().remembered().stream()
                .filter(entry -> entry.lastOffset() >= 0 && entry.lastOffset() < start)
                .toList();
        if (!deleted.isEmpty()
                && !state.files().hasSnapshotBetween(loaded.segments().first().baseOffset(), end)) {
            LogState.ifSpace(() -> {
                state.files()
                        .writeSnapshot(start, ProducerSnapshot.encode(deleted).array());
                state.files().snapshotSync(start).run();
            });
        }
    }

    /** Implements {@link PartitionLog#truncateFullyAndStartAt}: empties the log and restarts it at {@code offset}. */
    void truncateFullyAndStartAt(long offset) {
        truncateFullyAndStartAt(offset, () -> {});
    }

    private void truncateFullyAndStartAt(long offset, Runnable beforeCut) {
        staging.requireEmpty();
        LoadedLog loaded = state.loaded();
        state.tickets().beforeTruncation(loaded, 0, offset);
        complete(beforeCut);
        complete(() -> {
            loaded.segments().restartAt(offset);
            loaded.epochs().clear();
            state.startAt(offset);
            // delete all producer snapshots, because they describe the removed records
            state.files().removeSnapshots(any -> true);
            cut(loaded, offset);
        });
        state.syncs().syncedTo(offset); // the empty log has no unsynced records below its new start
    }

    /**
     * Runs steps that cannot be undone, and need no space on most file systems. If they find the disk full anyway, the
     * log goes offline, because callers take NO_SPACE to mean that nothing has changed.
     */
    private static void complete(Runnable steps) {
        try {
            steps.run();
        } catch (StorageException e) {
            throw LogDirectory.offline(e);
        }
    }

    private void cut(LoadedLog loaded, long endOffset) {
        state.endAt(endOffset);
        state.limitCommittedOffset();
        state.sizeBytes(loaded.segments().sizeBytes());
        loaded.epochs().truncateFromEnd(endOffset);
        state.tickets().epochsRewritten(loaded.epochs());
        state.syncs().truncatedTo(endOffset);
        state.cleaning().cutTo(endOffset);
        state.files().removeSnapshots(offset -> offset > endOffset);
        loaded.segments().unsynced().directory();
        LogState.ifSpace(loaded.segments()::flushIndexes); // the reload rebuilds what is not written
        state.shard().unsynced().add(state.log());
        state.reload(loaded.epochs()); // rebuilds the producer state from the remaining batches
    }

    /** Implements {@link PartitionLog#advanceLogStart}: raises the log start offset. */
    void advanceLogStart(long offset) {
        if (offset > state.logEndOffset()) {
            throw new IllegalArgumentException("log start " + offset + " above the log end " + state.logEndOffset());
        }
        if (offset > state.logStartOffset()) {
            LoadedLog loaded = state.loaded();
            state.startAt(offset);
            loaded.producers().onLogStart(offset);
            loaded.epochs().truncateFromStart(offset);
            state.shard().startMoved(state.partition(), offset);
        }
    }

    /**
     * Implements {@link PartitionLog#deleteOldSegments}: applies retention, and returns the number of deleted segments.
     */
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
