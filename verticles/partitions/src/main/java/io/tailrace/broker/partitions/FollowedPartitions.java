// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The partitions that a shard replicates from one leader. A partition whose next fetch has not been sent yet is kept in
 * a set; it may be ready, or wait for a sync or a backoff. Partitions whose fetch is waiting for the leader's response
 * are only counted.
 */
final class FollowedPartitions {

    private final Set<HostedPartition> unsent = new LinkedHashSet<>();
    private int sent;

    // All partitions share these, so that a change of state allocates no new one.
    private final FollowerFetch unsentFetch = new FollowerFetch.Unsent(this);
    private final FollowerFetch sentFetch = new FollowerFetch.Sent(this);

    /** Returns the state of a partition that fetches from this leader. */
    FollowerFetch fetch(boolean isSent) {
        return isSent ? sentFetch : unsentFetch;
    }

    /** Records which leader a partition follows, and whether its fetch has been sent to that leader. */
    @SuppressWarnings("ReferenceEquality") // each state has one instance
    static void place(HostedPartition partition, FollowerFetch to) {
        FollowerFetch from = partition.fetch();
        if (from == to) {
            return;
        }
        if (from instanceof FollowerFetch.Sent it) {
            it.group().sent--;
        } else if (from instanceof FollowerFetch.Unsent it) {
            it.group().unsent.remove(partition);
        }
        if (to instanceof FollowerFetch.Sent it) {
            it.group().sent++;
        } else if (to instanceof FollowerFetch.Unsent it) {
            it.group().unsent.add(partition);
        }
        partition.fetch(to);
    }

    /** Returns the partitions whose next fetch has not been sent to the leader yet, in insertion order. */
    Set<HostedPartition> unsent() {
        return unsent;
    }

    int sent() {
        return sent;
    }
}
