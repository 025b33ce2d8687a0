// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a shard copies from one leader: the partitions that have something to tell it, or will have when a sync or a pause is over, and how many others
 * have told their position and wait for an answer.
 */
final class FollowedPartitions {

    private final Set<HostedPartition> untold = new LinkedHashSet<>();
    private int told;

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
                from.told--;
            } else {
                from.untold.remove(partition);
            }
        }
        if (to != null) {
            if (isTold) {
                to.told++;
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

    int told() {
        return told;
    }
}
