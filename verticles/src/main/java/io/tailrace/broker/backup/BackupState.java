// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

/**
 * How the backup of a cluster is doing.
 *
 * @param folder in the store; empty until the controller knows it
 * @param lastPointMs the time of the newest point that can be restored; 0 if none is known
 * @param bytes of the records in the newest catalog
 * @param problem why the last attempt made no point; empty if it did
 */
public record BackupState(String folder, long lastPointMs, long bytes, String problem) {

    static final BackupState STARTING = new BackupState("", 0, 0, "the backup is starting");

    BackupState with(String changedProblem) {
        return new BackupState(folder, lastPointMs, bytes, changedProblem);
    }
}
