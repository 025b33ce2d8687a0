// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.Map;
import java.util.Set;

/**
 * A state that the cluster could have been in: each transaction has all of its markers or none, and each committed offset has its records.
 *
 * @param bounds of every partition that a backup contains and that has a leader
 * @param leaderless the other partitions
 */
record ClusterCut(ClusterImage image, Map<PartitionKey, Bounds> bounds, Set<PartitionKey> leaderless) {

    /** @param end exclusive */
    record Bounds(int leader, int leaderEpoch, long start, long end) {}
}
