// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a shard copies from one leader: those with a position to send, now or after a sync or pause. It also counts the
 * others, which have sent their position and wait for a response.
 */
final class FollowedPartitions {

    private final Set<HostedPartition> untold = new LinkedHashSet<>();
    private int sent;

    /**
     * Puts a partition where it belongs now.
     *
     * @param to null if it is no copy
     */
    static void place(HostedPartition partition, @Nullable FollowedPartitions to, boolean isTold) {
        FollowedPartitions from = partition.copies();
        if (from == to && (to == null || partition.isTold() == isTold)) {
            return;
        }
        if (from != null) {
            if (partition.isTold()) {
                from.sent--;
            } else {
                from.untold.remove(partition);
            }
        }
        if (to != null) {
            if (isTold) {
                to.sent++;
            } else {
                to.untold.add(partition);
            }
        }
        partition.copies(to, isTold);
    }

    /** In the order in which they came. */
    Set<HostedPartition> untold() {
        return untold;
    }

    int sent() {
        return sent;
    }
}
