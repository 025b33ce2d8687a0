// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.Incident;
import java.util.List;

/**
 * The state of a cluster's backup, as the controller reports it to all nodes.
 *
 * @param folder the backup's folder in the store; empty until the controller knows it
 * @param lastPointMs the time of the newest restore point; 0 if none is known
 * @param bytes the size of the records in the newest catalog
 * @param problem why the last attempt wrote no restore point, or which partitions lag in it; else empty. It is shown
 *     only once the newest restore point is overdue
 * @param laggingSinceMs if the newest restore points lack records, the time of the last one that has all; else 0
 * @param verifiedMs all objects written before this time have been verified; 0 if no verification has finished
 * @param unverified the number of objects that the running verification has yet to read
 * @param faults problems that are shown at once, for as long as they last
 * @param notes findings that put no data at risk, for as long as they last
 */
public record BackupState(
        String folder,
        long lastPointMs,
        long bytes,
        String problem,
        long laggingSinceMs,
        long verifiedMs,
        int unverified,
        List<String> faults,
        List<Incident> incidents,
        List<String> notes) {

    static final BackupState STARTING =
            new BackupState("", 0, 0, "the backup is starting", 0, 0, 0, List.of(), List.of(), List.of());

    /** Returns the time of the newest restore point that has all records of all partitions; 0 if none is known. */
    public long lastWholeMs() {
        if (laggingSinceMs == Catalog.NEVER) {
            return 0;
        }
        return laggingSinceMs > 0 ? laggingSinceMs : lastPointMs;
    }

    /** Returns a timestamp for a verify request. It is later than all finished passes, even if the clock was set back. */
    long verifyRequestMs(long nowMs) {
        return Math.max(nowMs, Math.max(lastPointMs, verifiedMs) + 1);
    }

    /** Returns true if a controller has read the store, so that a time of 0 means "none" and not "unknown". */
    boolean isLoaded() {
        return !folder.isEmpty();
    }

    BackupState with(String changedProblem) {
        return new BackupState(
                folder,
                lastPointMs,
                bytes,
                changedProblem,
                laggingSinceMs,
                verifiedMs,
                unverified,
                faults,
                incidents,
                notes);
    }

    /** Returns the state of a backup whose store has disappeared. */
    BackupState lost(String reason) {
        return new BackupState(
                folder, lastPointMs, bytes, reason, laggingSinceMs, 0, 0, List.of(reason), incidents, notes);
    }
}
