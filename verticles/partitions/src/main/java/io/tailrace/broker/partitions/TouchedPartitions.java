// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects the partitions that the shard must write and sync next, because it has appended to them or because they have
 * unsynced records.
 */
final class TouchedPartitions {

    private final List<HostedPartition> touched = new ArrayList<>();

    private final RecentWrites recent;

    TouchedPartitions(RecentWrites recent) {
        this.recent = recent;
    }

    /**
     * Marks the partition to be written and synced at the end of the shard's current turn (its pass over the waiting
     * requests).
     *
     * @param bytes the size of the batches just appended, or 0 if the partition only needs a sync
     */
    void add(HostedPartition partition, int bytes) {
        if (bytes > 0) {
            // The log end offset is the base offset of the new batches, because it does not include them until they are
            // written.
            recent.written(partition.tail(), partition.log().logEndOffset(), bytes);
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
