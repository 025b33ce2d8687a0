// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * What the disks of a node hold, as the controller needs it to plan moves. A node sends everything at first, and then
 * what has changed.
 *
 * @param looks how often the node has looked at its logs; grows when the sizes are new
 * @param usedBytes of all logs
 * @param freeBytes that logs can still take
 * @param fromStart whether this is a full report, with all partitions that the node leads
 * @param isComplete whether nothing is left for the next report
 * @param led partitions that the node leads; those that changed since the last report
 * @param copying replicas that a reassignment adds on this node, with the bytes that they have already; always all of
 *     them
 */
public record NodeLoad(
        long looks,
        long usedBytes,
        long freeBytes,
        boolean fromStart,
        boolean isComplete,
        List<Replica> led,
        List<Replica> copying) {

    /** @param bytesInPerSecond what producers write, on the average of some minutes */
    public record Replica(Uuid topicId, int partition, long bytes, long bytesInPerSecond) {}

    public NodeLoad {
        led = List.copyOf(led);
        copying = List.copyOf(copying);
    }
}
