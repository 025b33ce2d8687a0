// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/** An action that the host of a {@link FollowerReplica} must perform, in list order and before the next step. */
public sealed interface FollowerEffect {

    /**
     * Drop all records at and above {@code offset}.
     *
     * @param belowHighWatermark committed records are removed. That is legal only after an unclean election, and is logged for
     *     the operator
     */
    record Truncate(long offset, boolean belowHighWatermark) implements FollowerEffect {}

    /**
     * Delete all records and restart the empty log at this offset, because the leader has no older records.
     *
     * @param belowHighWatermark true if committed records are removed, which is legal only after an unclean election
     */
    record RestartAt(long offset, boolean belowHighWatermark) implements FollowerEffect {}

    /**
     * Append the fetched batches unchanged, and report {@link FollowerEvent.Written} or
     * {@link FollowerEvent.AppendRefused}.
     */
    record Append() implements FollowerEffect {}

    /** Sync the log, and report {@link FollowerEvent.Synced}. */
    record Sync() implements FollowerEffect {}

    /** Let consumers of this replica read up to this offset (exclusive). */
    record AdvanceHighWatermark(long highWatermark) implements FollowerEffect {}

    /** Raise the log start offset to the leader's. */
    record AdvanceLogStart(long offset) implements FollowerEffect {}
}
