// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.StorageException;
import io.tailrace.log.journal.JournalEntry;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.segment.Segments;
import java.util.List;

/**
 * Recovers one log after a crash. It runs when the log is first used or {@link ShardLog#recoverNext} reaches it, so a
 * node with ten thousand partitions serves before it has recovered any.
 *
 * <p>Loading the log has already checked the batches above the recovery point and removed a torn end. This class
 * appends the journal entries that the segments lack, and sets the durable end. That end must not be lower than before
 * the crash, so data that is only in the segments is synced at once; usually there is none. A log without entries that
 * ends at its checkpoint is synced too: a truncation may not be on disk, and its batches could reappear among new ones.
 * Data that is also in the journal is still durable, as is any truncation before it. A background sync covers those
 * segments later, and then the log no longer needs the old journal.
 *
 * @param entries the journal entries of this log, in order
 */
record CrashRecovery(LogState state, Staging staging, List<JournalEntry> entries) {

    /** Queues the logs that found the disk full for another attempt, if their directory has space again. */
    static void retryWhereSpaceIsFree(ShardState shard) {
        for (PartitionLog log : List.copyOf(shard.awaitingSpace())) {
            if (!log.awaitsSpace()) {
                shard.awaitingSpace().remove(log);
            } else if (log.logDir().hasRoom(AppendOrigin.COORDINATOR, shard.nowMs())) {
                shard.awaitingSpace().remove(log);
                log.state().retryRecovery();
                shard.unrecovered().add(log);
                try {
                    log.state().files().restoreTopicId(log.topicId());
                } catch (StorageException e) {
                    log.state().fence(e);
                }
            }
        }
    }

    /** @param loaded the log, which was just loaded */
    void run(LoadedLog loaded) {
        long journaledEnd = replay(loaded);
        SyncState syncs = state.syncs();
        if (journaledEnd > 0) {
            syncs.journaledTo(
                    Math.min(journaledEnd, state.logEndOffset())); // a later truncation must invalidate these entries
            syncs.journalSyncedTo(Math.min(journaledEnd, state.logEndOffset()));
        }
        boolean isDurable = journaledEnd > 0 && syncs.durableEndOffset() >= state.logEndOffset();
        Segments segments = loaded.segments();
        segments.addUnsyncedFrom(
                Math.min(syncs.syncedEndOffset(), segments.active().baseOffset() - 1));
        segments.unsynced().directory();
        if (isDurable) {
            if (loaded.wasCut()) {
                syncs.filesChanged(); // the next append syncs the truncation too
            }
        } else if (state.config().flush().syncsEveryBatch()) {
            sync(loaded);
        } else {
            syncs.filesChanged();
            state.shard().unsynced().add(state.log());
        }
        if (!entries.isEmpty()) {
            state.logDir().journal().recovered(state.log(), state.logEndOffset());
            state.logDir().journal().synced(state.log(), syncs.syncedEndOffset());
        }
    }

    /**
     * Appends the entries that the segments lack. Returns the end offset of the log's journal entries, or 0 if it has
     * none.
     */
    private long replay(LoadedLog loaded) {
        long journaledEnd = 0;
        for (JournalEntry entry : entries) {
            if (entry.sequence() <= state.tickets().journalFloor()) {
                continue;
            }
            if (entry.endOffset() > state.nextOffset()) {
                if (entry.startOffset() > state.nextOffset()) {
                    break; // a gap: an earlier entry was torn, so neither entry was ever synced
                }
                stage(loaded, entry);
            }
            journaledEnd = Math.max(journaledEnd, entry.endOffset());
        }
        if (!staging.isEmpty()) {
            staging.write(true, state.shard().nowMs());
            staging.clear();
        }
        return journaledEnd;
    }

    private void stage(LoadedLog loaded, JournalEntry entry) {
        if (state.nextOffset() > entry.startOffset() && loaded.segments().sizeBytes() == 0 && staging.isEmpty()) {
            // The log starts inside a batch that the segments lost, so restart them at the batch's base offset.
            loaded.segments().restartAt(entry.startOffset());
            state.endAt(entry.startOffset());
        }
        staging.stage(loaded, entry.batchesFrom(state.nextOffset()), entry.endOffset());
    }

    private void sync(LoadedLog loaded) {
        try {
            state.tickets().syncNow(loaded);
        } catch (StorageException e) {
            state.fail(e);
            throw e;
        }
    }
}
