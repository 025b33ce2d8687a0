// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

/**
 * Tracks the durable and the unsynced parts of one log. All end offsets are exclusive, and only a truncation lowers them:
 * {@code syncedEndOffset <= durableEndOffset <= log end offset}.
 */
final class SyncState {

    /** The end of the data that is synced in the segments. A checkpoint stores it as the recovery point. */
    private long syncedEndOffset;

    /** The end of the data that survives a crash, because it is synced in the segments or in the journal. */
    private long durableEndOffset;

    /**
     * The end of the data that is synced in the segments or written to the journal, synced or not. It is at most the log
     * end offset, and -1 from a truncation until the next sync of the segments.
     */
    private long coveredEndOffset;

    /** The number of truncations. A sync remembers it, to notice a truncation that happened while it ran. */
    private int truncations;

    /** The number of records that were written without the journal since the log was last handed to a sync. */
    private long unsyncedRecords;

    /** The bytes that were written since the last sync or {@link WriteBack}, if the topic does not sync every batch. */
    private long dirtyBytes;

    /** The time of the first of the {@link #unsyncedRecords}; Long.MAX_VALUE only if there are none. */
    private long unsyncedSinceMs = Long.MAX_VALUE;

    /** True if the next sync must write a producer snapshot, because a segment has rolled or the log is closing. */
    private boolean snapshotDue;

    /** True from the creation of the log until its directory and topic id are handed to a sync. */
    private boolean isNew;

    /** True once a journal sync has covered the log, and with it its directory entry. It matters only while {@link #isNew}. */
    private boolean isNameDurable;

    /** True if the files have a change that the journal cannot restore, such as a truncation, and no sync has it yet. */
    private boolean filesChanged;

    /** True once the log was written or truncated, so that closing it must write a snapshot. It is never reset. */
    private boolean isChanged;

    /** True if the journal may hold entries of this log, which a truncation must first invalidate. */
    private boolean wasJournaled;

    /** True while a foreground sync of the segments is in flight. No background sync of this log starts meanwhile. */
    private boolean isInTicket;

    /** True if the log's directory has a {@link TruncationNote} that no checkpoint covers yet. */
    private boolean isTruncationNoted;

    /**
     * The highest recovery point that a checkpoint on disk may have. It never falls, so after a truncation it may be above
     * the log end offset.
     */
    private long checkpointed;

    /** Asserts the invariants of the fields. Returns true, so that it can be called under {@code assert}. */
    boolean checkInvariants(long logEndOffset) {
        assert 0 <= syncedEndOffset && syncedEndOffset <= durableEndOffset && durableEndOffset <= logEndOffset
                : "synced " + syncedEndOffset + ", durable " + durableEndOffset + ", written " + logEndOffset;
        assert coveredEndOffset <= logEndOffset : "covered " + coveredEndOffset + ", written " + logEndOffset;
        assert unsyncedRecords == 0 || unsyncedSinceMs != Long.MAX_VALUE : "unsynced records have no flush deadline";
        return true;
    }

    /** Returns the exclusive end offset of the data that is synced in the segments or the journal. */
    long durableEndOffset() {
        return durableEndOffset;
    }

    /** Records that a journal sync made the log durable up to {@code endOffset}. The segments may still be unsynced. */
    void journalSyncedTo(long endOffset) {
        isNameDurable = true; // for a new log, the same sync has also made its directory entry durable
        durableEndOffset = Math.max(durableEndOffset, endOffset);
    }

    /** Records that all data below {@code endOffset} is journaled or synced. */
    void journaledTo(long endOffset) {
        coveredEndOffset = endOffset;
        isChanged = true;
        wasJournaled = true;
    }

    /**
     * Records that the journal may hold an entry of this log, because a failed journal write can still have reached the
     * disk.
     */
    void mayBeJournaled() {
        wasJournaled = true;
    }

    /**
     * Returns true if all data up to {@code logEndOffset} is journaled or synced. Only then may the next batch be
     * journaled, or recovery could find it without its predecessors.
     */
    boolean isCovered(long logEndOffset) {
        return coveredEndOffset >= logEndOffset && !filesChanged;
    }

    /** Returns the exclusive end offset of the data that is synced in the segments. */
    long syncedEndOffset() {
        return syncedEndOffset;
    }

    /**
     * Returns how often the log has been truncated. A sync that began before the latest truncation must not advance the
     * durable end offset.
     */
    int truncations() {
        return truncations;
    }

    void syncedTo(long endOffset) {
        syncedEndOffset = Math.max(syncedEndOffset, endOffset);
        durableEndOffset = Math.max(durableEndOffset, syncedEndOffset);
        coveredEndOffset = Math.max(coveredEndOffset, syncedEndOffset);
    }

    void truncatedTo(long endOffset) {
        syncedEndOffset = Math.min(syncedEndOffset, endOffset);
        durableEndOffset = Math.min(durableEndOffset, endOffset);
        coveredEndOffset = -1; // keep new appends out of the journal until the truncation is synced
        truncations++;
        isChanged = true;
        filesChanged = true;
    }

    void written(long records, long nowMs) {
        isChanged = true;
        unsyncedRecords += records;
        unsyncedSinceMs = Math.min(unsyncedSinceMs, nowMs);
    }

    /** Counts written bytes, and returns the total since the last sync or {@link WriteBack}. */
    long addDirtyBytes(int bytes) {
        dirtyBytes += bytes;
        return dirtyBytes;
    }

    void clearDirtyBytes() {
        dirtyBytes = 0;
    }

    /** Marks the log as newly created, which means that its directory entry is not durable yet. */
    void created() {
        isNew = true;
    }

    void filesChanged() {
        filesChanged = true;
    }

    void snapshotDue() {
        snapshotDue = true;
    }

    boolean isSnapshotDue() {
        return snapshotDue;
    }

    boolean isNew() {
        return isNew;
    }

    /** Returns true if a new log's directory entry has been synced, together with its first journal entries. */
    boolean isNameDurable() {
        return isNameDurable;
    }

    /** Returns true if the log must be part of the next sync, by its flush policy or because its files have changed. */
    boolean isDue(LogConfig.FlushConfig flush, long nowMs) {
        return snapshotDue
                || filesChanged
                || unsyncedRecords >= flush.messages()
                || (unsyncedRecords > 0 && nowMs - unsyncedSinceMs >= flush.intervalMs());
    }

    /** Records that all of the log's pending changes were handed to a sync, which is now in flight. */
    void collected() {
        isInTicket = true;
        unsyncedRecords = 0;
        dirtyBytes = 0;
        unsyncedSinceMs = Long.MAX_VALUE;
        snapshotDue = false;
        filesChanged = false;
        isNew = false;
    }

    /** Records the recovery point of a checkpoint on disk. */
    void checkpointedAt(long recoveryPoint) {
        checkpointed = Math.max(checkpointed, recoveryPoint);
    }

    /** Records that the current synced end offset is about to be written to a checkpoint as the recovery point. */
    void checkpointing() {
        checkpointed = Math.max(checkpointed, syncedEndOffset);
    }

    /** Returns true if the journal may hold valid entries of this log. */
    boolean wasJournaled() {
        return wasJournaled;
    }

    /** Records that the log's journal entries were invalidated. */
    void leaveJournal() {
        wasJournaled = false;
    }

    /** Returns true while a foreground sync of the log's segments is in flight. */
    boolean isInTicket() {
        return isInTicket;
    }

    void ticketDone() {
        isInTicket = false;
    }

    /** Returns true if the log was written or truncated since it was opened. */
    boolean isChanged() {
        return isChanged;
    }

    void truncationNoted() {
        isTruncationNoted = true;
    }

    boolean isTruncationNoted() {
        return isTruncationNoted;
    }

    /**
     * Returns true if the log's directory has a {@link TruncationNote} that no checkpoint covers yet, and clears that
     * flag.
     */
    boolean takeTruncationNote() {
        boolean noted = isTruncationNoted;
        isTruncationNoted = false;
        return noted;
    }

    /** Returns the highest recovery point that any checkpoint on disk may have for this log. */
    long checkpointed() {
        return checkpointed;
    }
}
