// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import java.util.ArrayList;
import java.util.List;

/** Collects the partitions that the current turn has appended to, or that need a sync. */
final class TouchedPartitions {

    private final List<HostedPartition> touched = new ArrayList<>();

    private final RecentWrites recent;

    TouchedPartitions(RecentWrites recent) {
        this.recent = recent;
    }

    /** Schedules the partition for the write and the sync of this turn. */
    void add(HostedPartition partition, int bytes) {
        if (bytes > 0) {
            recent.written(partition.tail(), partition.log().logEndOffset(), bytes); // the batches are only staged
        }
        if (partition.touch(bytes)) {
            touched.add(partition);
        }
    }

    /** Returns the partitions that were added since the last call. */
    List<HostedPartition> take() {
        List<HostedPartition> taken = new ArrayList<>(touched);
        touched.forEach(HostedPartition::untouch);
        touched.clear();
        return taken;
    }
}
