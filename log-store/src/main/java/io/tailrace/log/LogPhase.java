// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.StorageException;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.recovery.UnloadedLog;
import org.jspecify.annotations.Nullable;

/**
 * Where a log is in its life, and what it holds in memory there. Every log starts as {@link Unloaded}.
 *
 * <table>
 * <caption>Legal transitions. Each phase may also become offline</caption>
 * <tr><td>unloaded to unrecovered</td><td>the node starts after a crash</td></tr>
 * <tr><td>unloaded to loaded</td><td>the log is used</td></tr>
 * <tr><td>unloaded to unloaded</td><td>the epochs and producers that it keeps are replaced</td></tr>
 * <tr><td>unrecovered to loaded</td><td>the log is used, and its recovery begins</td></tr>
 * <tr><td>unrecovered to unloaded</td><td>the log is being removed</td></tr>
 * <tr><td>loaded to unloaded</td><td>the log is idle, truncated or removed, or a write found the disk full</td></tr>
 * <tr><td>offline to unrecovered</td><td>its recovery found the disk full, and there is space again</td></tr>
 * </table>
 *
 * <p>The failure of a log directory takes its logs offline without changing their phases; see {@link LogState#fault}.
 */
sealed interface LogPhase {

    /** Returns true if a log may go from this phase to {@code next}. */
    default boolean canBecome(LogPhase next) {
        return switch (this) {
            case Unrecovered from -> !(next instanceof Unrecovered);
            case Unloaded from -> !(next instanceof Unrecovered) || from.kept() == null;
            case Loaded from -> next instanceof Unloaded || next instanceof Offline;
            case Offline from ->
                next instanceof Offline to
                        ? to.cause().equals(from.cause())
                        : next instanceof Unrecovered && from.awaitsSpace();
        };
    }

    /** A phase in which the log can be used. */
    sealed interface Online extends LogPhase {}

    /**
     * The node has crashed, and the log's offsets are unknown until {@code recovery} has run.
     *
     * @param leftOpen what a failed recovery has left in memory; null unless the log is offline
     */
    record Unrecovered(CrashRecovery recovery, @Nullable LoadedLog leftOpen) implements Online {}

    /**
     * The offsets are known, and no file is open.
     *
     * @param kept the epochs and producers of a new or idle log; null if they must be read from the files
     */
    record Unloaded(@Nullable UnloadedLog kept) implements Online {
        static final Unloaded ON_DISK = new Unloaded(null);
    }

    /** The segments, epochs and producers are in memory. */
    record Loaded(LoadedLog log) implements Online {}

    /**
     * The log has failed or was deleted, and serves nothing.
     *
     * @param cause the first failure
     * @param held what the log still holds, until it is closed or recovered again
     */
    record Offline(StorageException cause, Online held) implements LogPhase {

        /** Returns true if the crash recovery found the disk full, and can be tried again. */
        boolean awaitsSpace() {
            return cause.kind() == StorageException.Kind.NO_SPACE && held instanceof Unrecovered;
        }
    }
}
