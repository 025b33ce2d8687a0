// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * A node's report of its disk usage, from which the controller plans moves. The first report is full, and later ones
 * are incremental.
 *
 * @param measurements the number of times that the node has measured its logs; an increase shows that the sizes in this report
 *     are fresh
 * @param usedBytes the size of all logs
 * @param freeBytes the space that is left for logs
 * @param fromStart true if this starts a full report of all partitions that the node leads
 * @param isComplete false if more partitions follow in the next report
 * @param led the partitions that this node leads, if their size or rate has changed since the last report
 * @param copying all replicas that a reassignment adds on this node, with the bytes copied so far
 */
public record NodeLoad(
        long measurements,
        long usedBytes,
        long freeBytes,
        boolean fromStart,
        boolean isComplete,
        List<Replica> led,
        List<Replica> copying) {

    /**
     * @param bytesInPerSecond the produce rate, averaged over some minutes
     */
    public record Replica(Uuid topicId, int partition, long bytes, long bytesInPerSecond) {}

    public NodeLoad {
        led = List.copyOf(led);
        copying = List.copyOf(copying);
    }
}
