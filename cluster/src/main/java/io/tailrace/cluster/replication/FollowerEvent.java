// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import org.apache.kafka.common.protocol.Errors;

/** An input event of a {@link FollowerReplica}. */
public sealed interface FollowerEvent {

    /** Another node leads from now on. An epoch that is already followed, or an older one, is ignored. */
    record Followed(int leaderId, int leaderEpoch) implements FollowerEvent {}

    /** There is no leader to follow: this node leads, the partition has no leader, or the replica is gone. */
    record Unfollowed() implements FollowerEvent {}

    /** The position was sent to the leader. */
    record Asked(FetchPosition position) implements FollowerEvent {}

    /** The leader answered a position. Answers to any position but the last one sent are ignored. */
    record Answered(FetchPosition position, FetchAnswer answer) implements FollowerEvent {}

    /** The fetch failed, so this position gets no response. */
    record Unanswered(FetchPosition position) implements FollowerEvent {}

    /** The leader no longer has the fetch position that was sent, so it must be sent again without a backoff. */
    record Recalled() implements FollowerEvent {}

    /** The log took the batches, or a part of them. */
    record Written() implements FollowerEvent {}

    /** The log refused the batches. */
    record AppendRefused(Errors error) implements FollowerEvent {}

    /** The log's durable end offset has advanced. */
    record Synced() implements FollowerEvent {}

    /** The next fetch must not wait for the running sync. All fetched batches must have been written. */
    record Pipelined() implements FollowerEvent {}
}
