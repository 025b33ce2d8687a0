// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import java.util.ArrayList;
import java.util.List;

/** The partitions that the current turn has written to, or that need a sync: the end of the turn takes them. */
final class TouchedPartitions {

    private final List<HostedPartition> touched = new ArrayList<>();

    private final RecentWrites recent;

    TouchedPartitions(RecentWrites recent) {
        this.recent = recent;
    }

    /** Has the partition written and synced with this turn. */
    void add(HostedPartition partition, int bytes) {
        if (bytes > 0) {
            recent.written(partition.tail(), partition.log().logEndOffset(), bytes); // the batches are only staged
        }
        if (partition.touch(bytes)) {
            touched.add(partition);
        }
    }

    /** Those added since the last call. */
    List<HostedPartition> take() {
        List<HostedPartition> mine = new ArrayList<>(touched);
        touched.forEach(HostedPartition::untouch);
        touched.clear();
        return mine;
    }
}
