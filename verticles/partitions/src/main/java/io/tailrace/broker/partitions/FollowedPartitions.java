// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a shard replicates from one leader. A partition whose next fetch has not been sent yet is kept in
 * a set; it may be ready, or wait for a sync or a backoff. Partitions whose fetch is waiting for the leader's response
 * are only counted.
 */
final class FollowedPartitions {

    private final Set<HostedPartition> unsent = new LinkedHashSet<>();
    private int sent;

    /**
     * Records which leader a partition follows, and whether its fetch has been sent to that leader.
     *
     * @param to the partitions of that leader; null if the partition follows none
     */
    static void place(HostedPartition partition, @Nullable FollowedPartitions to, boolean isPositionSent) {
        FollowedPartitions from = partition.copies();
        if (from == to && (to == null || partition.isPositionSent() == isPositionSent)) {
            return;
        }
        if (from != null) {
            if (partition.isPositionSent()) {
                from.sent--;
            } else {
                from.unsent.remove(partition);
            }
        }
        if (to != null) {
            if (isPositionSent) {
                to.sent++;
            } else {
                to.unsent.add(partition);
            }
        }
        partition.copies(to, isPositionSent);
    }

    /** Returns the partitions whose next fetch has not been sent to the leader yet, in insertion order. */
    Set<HostedPartition> unsent() {
        return unsent;
    }

    int sent() {
        return sent;
    }
}
