// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * A node's report of its disk usage, from which the controller plans moves. The first report is full, and later ones
 * are incremental.
 *
 * @param looks the number of times that the node has measured its logs; grows when the sizes are new
 * @param usedBytes the size of all logs
 * @param freeBytes the space that is left for logs
 * @param fromStart true if this starts a full report of all partitions that the node leads
 * @param isComplete false if more partitions follow in the next report
 * @param led the led partitions that changed since the last report
 * @param copying all replicas that a reassignment adds on this node, with the bytes copied so far
 */
public record NodeLoad(
        long looks,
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
