// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' snapshot storage, which also caches the absence of a snapshot. Ratis 3.3.0 asks for the latest snapshot with
 * each message, and would list the directory each time while there is none.
 *
 * <p>A snapshot comes in by {@link #updateLatestSnapshot}, when this node has taken it, or by
 * {@link #loadLatestSnapshot}, when another node has sent it.
 *
 * <p>Safe from any thread.
 */
final class SnapshotFolder extends SimpleStateMachineStorage {

    /** The newest snapshot. Guarded by this. */
    private @Nullable SingleFileSnapshotInfo latest;

    /** True if the directory was listed and had no snapshot. */
    private volatile boolean isEmpty;

    @Override
    public @Nullable SingleFileSnapshotInfo getLatestSnapshot() {
        return isEmpty ? null : super.getLatestSnapshot();
    }

    /** Reads the directory and bypasses the cache. If that fails, the next lookup reads it again. */
    @Override
    public @Nullable SingleFileSnapshotInfo loadLatestSnapshot() {
        isEmpty = false;
        return super.loadLatestSnapshot();
    }

    /** @param found the newest snapshot, or null if the directory was read and has none */
    @Override
    public synchronized @Nullable SingleFileSnapshotInfo updateLatestSnapshot(@Nullable SingleFileSnapshotInfo found) {
        if (found != null) {
            latest = super.updateLatestSnapshot(found);
        }
        isEmpty = latest == null;
        return latest;
    }
}
