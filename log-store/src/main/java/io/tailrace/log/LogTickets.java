// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.SyncTicket.Place;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.producer.ProducerSnapshot;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.recovery.LogCheckpoint;
import io.tailrace.log.recovery.LogLoader;
import io.tailrace.log.recovery.TruncationNote;
import io.tailrace.log.recovery.UnloadedLog;
import io.tailrace.log.segment.Unsynced;
import java.util.ArrayList;
import java.util.List;

/**
 * Connects one log to the shard's group commit: adds the log's unsynced files to a {@link SyncTicket}, and advances its
 * durable end offset after the sync.
 */
final class LogTickets {

    private static final long NO_SNAPSHOT = -1;

    /**
     * The number of latest epochs that stay in the shard's checkpoint after the log's own file has them. That file has no
     * checksum, so they correct it when it is read.
     */
    private static final int EPOCHS_KEPT = 8;

    private final LogState state;
    private final ShardState shard;
    private final LogDirectory logDir;
    private final LogFiles files;
    private final SyncState syncs;
    private final Unsynced unsynced = new Unsynced();
    private final List<SharedFile> inBackground = new ArrayList<>(0);
    /** The epochs for the shard's checkpoint: all that are not in the epoch file yet, and up to {@link #EPOCHS_KEPT} that are. */
    private List<EpochStart> pendingEpochs;

    private boolean isEpochFileCurrent;

    /**
     * The pending epochs that the sync in flight writes to the log's own file. They stay pending until it has ended,
     * because a failed append makes the log read that file again.
     */
    private List<EpochStart> epochsInTicket = List.of();

    private long journalFloor;

    /** The offset of the newest producer snapshot until it is synced; otherwise {@link #NO_SNAPSHOT}. */
    private long unsyncedSnapshot = NO_SNAPSHOT;

    /** @param known the log's entry in the last checkpoint */
    LogTickets(LogState state, LogCheckpoint known) {
        this.state = state;
        this.shard = state.shard();
        this.logDir = state.logDir();
        this.files = state.files();
        this.syncs = state.syncs();
        this.pendingEpochs = known.epochs();
        this.isEpochFileCurrent = pendingEpochs.isEmpty();
        this.journalFloor = known.journalFloor();
    }

    Unsynced unsynced() {
        return unsynced;
    }

    List<EpochStart> pendingEpochs() {
        return pendingEpochs;
    }

    /**
     * Schedules a new leader epoch for the shard's checkpoint, where one write covers the elections of many partitions.
     * The log's own epoch file is updated later, with the next producer snapshot.
     */
    void epochStarted(int epoch, long startOffset) {
        List<EpochStart> pending = new ArrayList<>(pendingEpochs);
        pending.add(new EpochStart(epoch, startOffset));
        pendingEpochs = List.copyOf(pending);
        isEpochFileCurrent = false;
        shard.requestCheckpoint(state.partition());
    }

    /**
     * Handles a truncation or a correction of the leader epochs. The log's own epoch file may still list the old ones,
     * so the shard's checkpoint holds the whole history until that file is rewritten.
     */
    void epochsRewritten(LeaderEpochs epochs) {
        pendingEpochs = List.copyOf(epochs.entries());
        isEpochFileCurrent = pendingEpochs.isEmpty();
    }

    /**
     * Adds the log's unsynced files to the ticket if the flush policy requires a sync.
     *
     * @param closing true to ignore the policy, because the log is being closed
     */
    void collect(SyncTicket ticket, long nowMs, boolean closing) {
        if (state.fault() != null) {
            shard.unsynced().remove(state.log());
            return;
        }
        if (!closing && !syncs.isDue(state.config().flush(), nowMs)) {
            return;
        }
        if (syncs.isNew()) {
            files.addCreation(ticket, logDir);
        }
        // A log that is closing leaves its pending epochs in the shard's checkpoint.
        boolean writesEpochs = syncs.isSnapshotDue() && writeSnapshot(closing) && !closing && !isEpochFileCurrent;
        if (writesEpochs) {
            ticket.write(
                    logDir,
                    files.file(LogLoader.LEADER_EPOCHS),
                    state.loaded().epochs().checkpoint(),
                    List.of(),
                    true);
            epochsInTicket = pendingEpochs;
        }
        if (unsynced.isDirectory()) {
            ticket.directory(logDir, files.directory());
        }
        if (!unsynced.isEmpty() || !inBackground.isEmpty()) {
            List<SharedFile> target = ticket.files(logDir);
            // Include the files that a background sync is still working on. This sync advances the durable end offset,
            // which is correct only if they are on disk too.
            inBackground.forEach(file -> target.add(file.retain()));
            unsynced.drainTo(target, state.inMemory() != null);
        }
        ticket.promise(state.log(), Place.SEGMENTS, state.logEndOffset(), syncs.truncations(), writesEpochs);
        syncs.collected();
        shard.unsynced().remove(state.log());
    }

    /**
     * Writes the producer snapshot, and returns false if it had to skip that.
     *
     * <p>No append waits for the snapshot's sync, which runs in the background. A log that is closing gets none, so that
     * closing a thousand logs stays cheap. If the snapshot is torn, its CRC shows that, and recovery reads an older one and
     * the batch headers instead.
     */
    private boolean writeSnapshot(boolean closing) {
        if (!LogState.ifSpace(state::loaded)) {
            return false;
        }
        LoadedLog loaded = state.loaded();
        if (loaded.producers().hasCorruptMarker()) {
            return false;
        }
        long offset = loaded.producers().endOffset();
        try {
            loaded.segments().flushChangedAborted();
            files.writeSnapshot(
                    offset,
                    ProducerSnapshot.encode(loaded.producers().remembered()).array());
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.NO_SPACE) {
                throw e;
            }
            // The disk is full, so skip this snapshot. Recovery rebuilds the transaction indexes from the previous one.
            files.removeSnapshot(offset);
            return false;
        }
        if (unsyncedSnapshot != NO_SNAPSHOT && unsyncedSnapshot != offset) {
            files.removeSnapshot(unsyncedSnapshot); // so that unsynced snapshots cannot displace all durable ones
        }
        files.removeOldSnapshots();
        unsyncedSnapshot = offset;
        if (!closing) {
            shard.writeBack().snapshotWritten(state.log());
        }
        return true;
    }

    /** Adds the newest producer snapshot to a background sync. */
    void collectSnapshot(SyncTicket ticket) {
        long offset = unsyncedSnapshot;
        if (offset != NO_SNAPSHOT && state.fault() == null) {
            ticket.work(logDir, files.snapshotSync(offset), () -> {
                if (unsyncedSnapshot == offset) {
                    unsyncedSnapshot = NO_SNAPSHOT;
                }
            });
        }
    }

    /**
     * Makes the newest producer snapshot durable, if the background sync has not done so yet. Call it before deleting
     * segments, from which recovery could no longer rebuild the snapshot.
     */
    void syncSnapshotNow() {
        if (unsyncedSnapshot != NO_SNAPSHOT) {
            files.snapshotSync(unsyncedSnapshot).run();
            unsyncedSnapshot = NO_SNAPSHOT;
        }
    }

    /** Flushes indexes and producer state, so that the next start need not scan the segments. */
    void prepareClose() {
        LoadedLog loaded = state.inMemory();
        if (loaded != null && state.fault() == null) {
            loaded.segments().flushIndexes();
            loaded.segments().releasePreallocation();
            if (syncs.isChanged()) {
                syncs.snapshotDue();
                shard.unsynced().add(state.log());
            }
        }
        UnloadedLog unloaded = state.unloaded();
        if (unloaded != null && state.fault() == null && syncs.isChanged()) {
            files.writeSnapshot(state.logEndOffset(), unloaded.producers());
            files.removeOldSnapshots();
        }
    }

    /** Tells the ticket that syncing the journal makes this log durable up to its current end offset. */
    void collectJournaled(SyncTicket ticket) {
        if (state.fault() == null) {
            if (syncs.isNew() && !syncs.isNameDurable()) {
                // A new log also needs its directory entry synced. Its topic id file does not, because the checkpoint
                // has the id.
                ticket.directory(logDir, logDir.path());
            }
            ticket.promise(state.log(), Place.JOURNAL, state.logEndOffset(), syncs.truncations(), false);
        }
    }

    /**
     * Adds the log's unsynced segments to a background sync, after which their journal entries may be overwritten. Does
     * nothing while another sync of this log is in flight.
     */
    void collectInBackground(SyncTicket ticket) {
        if (state.fault() != null || syncs.isInTicket() || !inBackground.isEmpty() || unsynced.isEmpty()) {
            return;
        }
        if (syncs.isNew() && !syncs.isNameDurable()) {
            // Wait until a foreground sync has made the new log's directory entry durable. Before that, a crash could
            // lose the synced segments with their directory.
            return;
        }
        if (unsynced.isDirectory()) {
            ticket.directory(logDir, files.directory());
        }
        unsynced.drainTo(inBackground, state.inMemory() != null);
        inBackground.forEach(file -> ticket.files(logDir).add(file.retain()));
        ticket.promise(state.log(), Place.SEGMENTS, state.logEndOffset(), syncs.truncations(), false);
    }

    /** Returns true if no sync of this log is running or due. */
    boolean isQuiet() {
        return !syncs.isInTicket()
                && inBackground.isEmpty()
                && !syncs.isDue(state.config().flush(), shard.nowMs());
    }

    /** Returns true while a background sync of this log's files is in flight. */
    boolean isInBackground() {
        return !inBackground.isEmpty();
    }

    /** Releases the log's files after their background sync has finished. */
    void backgroundDone() {
        inBackground.forEach(SharedFile::release);
        inBackground.clear();
    }

    /**
     * Advances the log's durable end offset after a successful sync, unless the log was truncated while the sync ran.
     *
     * @param lackedRoom true if a full disk may have kept the sync from writing the epoch file
     */
    void synced(SyncTicket.Promise promise, boolean lackedRoom) {
        if (promise.writesEpochs()) {
            if (!lackedRoom && pendingEpochs.equals(epochsInTicket)) {
                int count = pendingEpochs.size();
                pendingEpochs = List.copyOf(pendingEpochs.subList(Math.max(0, count - EPOCHS_KEPT), count));
                isEpochFileCurrent = true;
            }
            epochsInTicket = List.of();
        }
        if (promise.truncations() != syncs.truncations()) {
            return;
        }
        if (promise.place() == Place.JOURNAL) {
            syncs.journalSyncedTo(promise.endOffset());
        } else {
            syncs.syncedTo(promise.endOffset());
            logDir.journal().synced(state.log(), syncs.syncedEndOffset());
        }
    }

    /** Syncs all segments of the log, blocking the caller. */
    void syncNow(LoadedLog loaded) {
        inBackground.forEach(file -> file.file().sync());
        loaded.segments().addUnsyncedFrom(syncs.syncedEndOffset());
        loaded.segments().syncNow();
        syncs.syncedTo(state.logEndOffset());
        logDir.journal().synced(state.log(), state.logEndOffset());
    }

    /** Returns the journal sequence number up to which recovery ignores this log's journal entries. */
    long journalFloor() {
        return journalFloor;
    }

    /**
     * Prepares a truncation, so that recovery neither undoes it nor mistakes it for corruption. It blocks, which is
     * acceptable because truncations are rare.
     *
     * <p>If the log has journal entries, its segments are synced and the entries are invalidated; otherwise recovery
     * would replay the truncated batches. A truncation below a checkpointed recovery point is recorded in a
     * {@link TruncationNote}.
     *
     * @param endOffset the log end offset after the truncation
     * @param startOffset the log start offset after the truncation
     */
    void beforeTruncation(LoadedLog loaded, long endOffset, long startOffset) {
        boolean leavesJournal = syncs.wasJournaled();
        if (leavesJournal) {
            syncNow(loaded);
        }
        long floor = leavesJournal ? logDir.journal().lastSequence() : journalFloor;
        long recoveryPoint = Math.min(endOffset, syncs.syncedEndOffset());
        // A changed log start offset also needs a truncation note, because no checkpoint may have the new offset yet.
        boolean restarts = endOffset < startOffset || startOffset != state.logStartOffset();
        // Until a checkpoint has the start, only the name of the first segment records it.
        boolean dropsStart = endOffset == startOffset && !state.log().isStartDurable();
        if (leavesJournal || recoveryPoint < syncs.checkpointed() || restarts || dropsStart) {
            files.noteTruncation(new TruncationNote(shard.checkpointSequence(), recoveryPoint, startOffset, floor));
            syncs.truncationNoted();
        }
        // This comes last. If the disk has no space for the note, the next attempt must still invalidate the entries.
        if (leavesJournal) {
            journalFloor = floor;
            logDir.journal().forget(state.log());
            shard.journaled().remove(state.log());
            syncs.leaveJournal();
        }
    }

    /**
     * Returns a truncation note for a newly created log. It makes recovery ignore the checkpoint and journal entries of
     * a deleted log with the same name.
     */
    TruncationNote noteOfNewLog() {
        return new TruncationNote(shard.checkpointSequence(), 0, 0, journalFloor);
    }

    /** Deletes the log's {@link TruncationNote} file, once a durable checkpoint reflects the last truncation. */
    void deleteTruncationNote() {
        if (state.fault() == null && !syncs.isTruncationNoted()) {
            files.forgetTruncation();
        }
    }
}
