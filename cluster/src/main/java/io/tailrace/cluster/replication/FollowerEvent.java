// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import org.apache.kafka.common.protocol.Errors;

/** An input event of a {@link FollowerReplica}. */
public sealed interface FollowerEvent {

    /**
     * This node now follows the given leader. The event is ignored if its epoch is older than the current one, or is
     * already being followed.
     */
    record Followed(int leaderId, int leaderEpoch) implements FollowerEvent {}

    /** There is no leader to follow: this node leads, the partition has no leader, or the replica is gone. */
    record Unfollowed() implements FollowerEvent {}

    /** A fetch request with this position was sent to the leader. */
    record Asked(FetchPosition position) implements FollowerEvent {}

    /**
     * The leader has responded to the fetch at this position. The event is ignored unless this is the position that was
     * sent last.
     */
    record Answered(FetchPosition position, FetchAnswer answer) implements FollowerEvent {}

    /** The fetch request that carried this position has failed, so no response will arrive. */
    record Unanswered(FetchPosition position) implements FollowerEvent {}

    /**
     * The fetch session has ended, and the leader has forgotten the pending fetch of this partition. The follower must
     * send the fetch again, without a backoff.
     */
    record Recalled() implements FollowerEvent {}

    /** The fetched batches, or some of them, were written to the local log. */
    record Written() implements FollowerEvent {}

    /** The log refused the batches. */
    record AppendRefused(Errors error) implements FollowerEvent {}

    /**
     * The log has failed during a step, for example on a full disk, so some effects of that step were not applied.
     *
     * @param highWatermark the high watermark before that step
     */
    record StepFailed(long highWatermark) implements FollowerEvent {}

    /** The log's durable end offset has advanced. */
    record Synced() implements FollowerEvent {}

    /**
     * The follower may send its next fetch while the sync of the last records is still running. All fetched batches
     * must have been written.
     */
    record Pipelined() implements FollowerEvent {}
}
