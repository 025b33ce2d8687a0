// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.producer.ProducerStates;
import java.util.List;

/**
 * The checkpoint entry of one log.
 *
 * @param logStartOffset the first readable offset
 * @param recoveryPoint the exclusive end offset of the synced data
 * @param endOffset the log end offset, valid only after a clean shutdown; {@link #UNKNOWN} if the log awaits crash
 *     recovery
 * @param sizeBytes the total size of the segments, valid only after a clean shutdown
 * @param journalFloor the sequence up to which journal entries are ignored for this log, or 0
 * @param cleanedEndOffset the exclusive end offset of the compacted part, or 0
 * @param forgottenUpTo see {@link ProducerStates#forgottenUpTo}
 * @param epochs the latest leader epochs, including all that the partition's own file lacks
 * @param committedOffset a high watermark that the log has had, or 0
 */
public record LogCheckpoint(
        long logStartOffset,
        long recoveryPoint,
        long endOffset,
        long sizeBytes,
        long journalFloor,
        long cleanedEndOffset,
        long forgottenUpTo,
        List<EpochStart> epochs,
        long committedOffset) {

    public LogCheckpoint {
        epochs = List.copyOf(epochs);
    }

    /** The value of {@code endOffset} for a log that has not been recovered since a crash. */
    public static final long UNKNOWN = -1;

    /** Returns the entry of a new log. */
    public static LogCheckpoint empty(long journalFloor) {
        return new LogCheckpoint(0, 0, 0, 0, journalFloor, 0, ProducerStates.NONE_FORGOTTEN, List.of(), 0);
    }

    /** Returns a copy that ignores journal entries up to {@code sequence}. */
    public LogCheckpoint withJournalFloor(long sequence) {
        return new LogCheckpoint(
                logStartOffset,
                recoveryPoint,
                endOffset,
                sizeBytes,
                Math.max(journalFloor, sequence),
                cleanedEndOffset,
                forgottenUpTo,
                epochs,
                committedOffset);
    }

    LogCheckpoint withCommittedOffset(long offset) {
        return new LogCheckpoint(
                logStartOffset,
                recoveryPoint,
                endOffset,
                sizeBytes,
                journalFloor,
                cleanedEndOffset,
                forgottenUpTo,
                epochs,
                offset);
    }
}
