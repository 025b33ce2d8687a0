// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a shard copies from one leader. It holds those whose fetch position is still to be sent, now or
 * after a sync or pause. It only counts the others, which have sent their position and wait for a response.
 */
final class FollowedPartitions {

    private final Set<HostedPartition> unsent = new LinkedHashSet<>();
    private int sent;

    /**
     * Moves a partition to the set that matches its state.
     *
     * @param to null if the partition follows no leader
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

    /** Returns the partitions with a position to send, in insertion order. */
    Set<HostedPartition> unsent() {
        return unsent;
    }

    int sent() {
        return sent;
    }
}
