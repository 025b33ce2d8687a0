// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

/**
 * The state of a partition's next fetch from its leader. It follows the partition's {@code FollowerReplica}, except that
 * a replica stops fetching when its log goes offline.
 */
sealed interface FollowerFetch {

    FollowerFetch NONE = new None();

    /** The replica follows no leader, or its log is offline. */
    record None() implements FollowerFetch {}

    /** The fetch is ready, or waits for a sync or a backoff. */
    record Unsent(FollowedPartitions group) implements FollowerFetch {}

    /** The fetch waits for the leader's response. */
    record Sent(FollowedPartitions group) implements FollowerFetch {}
}
