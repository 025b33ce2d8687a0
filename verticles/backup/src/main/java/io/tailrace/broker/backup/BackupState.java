// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.Catalog;

/**
 * How the backup of a cluster is doing.
 *
 * @param folder in the store; empty until the controller knows it
 * @param lastPointMs the time of the newest point that can be restored; 0 if none is known
 * @param bytes of the records in the newest catalog
 * @param problem why the last attempt made no point, or which partitions lag in it; else empty
 * @param laggingSinceMs the time of the last point with all records, if later ones lack some; else 0
 */
public record BackupState(String folder, long lastPointMs, long bytes, String problem, long laggingSinceMs) {

    static final BackupState STARTING = new BackupState("", 0, 0, "the backup is starting");

    /** Without lagging partitions. */
    public BackupState(String folder, long lastPointMs, long bytes, String problem) {
        this(folder, lastPointMs, bytes, problem, 0);
    }

    static BackupState of(String folder, Catalog catalog, String problem) {
        return new BackupState(
                folder,
                catalog.lastPointMs(),
                catalog.bytes(),
                problem.isEmpty() ? catalog.lag() : problem,
                catalog.laggingSinceMs());
    }

    /** The time of the newest point that has all records of all partitions; 0 if none is known. */
    public long lastWholeMs() {
        return laggingSinceMs > 0 ? laggingSinceMs : lastPointMs;
    }

    BackupState with(String changedProblem) {
        return new BackupState(folder, lastPointMs, bytes, changedProblem, laggingSinceMs);
    }
}
