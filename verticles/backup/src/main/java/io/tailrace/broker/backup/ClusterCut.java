// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.Map;

/**
 * A consistent set of offsets for a restore point: below them, each transaction has all of its markers or none, and
 * each committed group offset refers to included records.
 *
 * @param bounds the offsets of the partitions that the cut includes
 * @param leftOut the other partitions, each with the reason
 * @param isPartial true if leaving out those partitions may split transactions, or lose group offsets or schemas
 */
record ClusterCut(
        ClusterImage image, Map<PartitionKey, Bounds> bounds, Map<PartitionKey, String> leftOut, boolean isPartial) {

    /** @param end exclusive */
    record Bounds(int leader, int leaderEpoch, long start, long end) {}
}
