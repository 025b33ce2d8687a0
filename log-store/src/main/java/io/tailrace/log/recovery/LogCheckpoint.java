// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.producer.ProducerStates;
import java.util.List;

/**
 * What a checkpoint says of a log.
 *
 * @param logStartOffset the first offset that may be read
 * @param recoveryPoint the end (exclusive) of what was synced
 * @param endOffset of the log; right after a clean stop only, and not for one that was not used since a crash: {@link #UNKNOWN}
 * @param sizeBytes of all segments; right after a clean stop only
 * @param journalFloor sequence of the last journal entry that no longer concerns the log, or 0
 * @param cleanedEndOffset the end (exclusive) of what compaction has done with, or 0
 * @param forgottenUpTo {@link ProducerStates#forgottenUpTo}
 * @param epochs leader epochs that are not in the partition's own file yet
 */
public record LogCheckpoint(
        long logStartOffset,
        long recoveryPoint,
        long endOffset,
        long sizeBytes,
        long journalFloor,
        long cleanedEndOffset,
        long forgottenUpTo,
        List<EpochStart> epochs) {

    public LogCheckpoint {
        epochs = List.copyOf(epochs);
    }

    /** The end of a log that has not been recovered since a crash. */
    public static final long UNKNOWN = -1;

    /** Of a new log. */
    public static LogCheckpoint empty(long journalFloor) {
        return new LogCheckpoint(0, 0, 0, 0, journalFloor, 0, ProducerStates.NOBODY, List.of());
    }

    /** The same, but journal entries up to {@code sequence} do not concern the log. */
    public LogCheckpoint withJournalFloor(long sequence) {
        return new LogCheckpoint(
                logStartOffset,
                recoveryPoint,
                endOffset,
                sizeBytes,
                Math.max(journalFloor, sequence),
                cleanedEndOffset,
                forgottenUpTo,
                epochs);
    }
}
