// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.fetch;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

/**
 * Chooses a consumer's preferred read replica (KIP-392): one in the consumer's rack, if the leader is in another. Only
 * in-sync replicas qualify, because they lag by at most {@code replica.lag.time.max.ms}. Among several it takes the
 * next one after the leader in the replica list, which spreads the partitions.
 *
 * <p>Kafka's RackAwareReplicaSelector takes the most caught-up replica instead. That is not needed here, because a
 * follower lets a fetch wait until it has the records. The shard checks that the follower still has the offset.
 */
public final class ReadReplicas {

    private ReadReplicas() {}

    /**
     * Returns the replica to redirect to, or empty if the consumer should read from the leader or this node does not
     * lead.
     */
    public static OptionalInt preferred(ClusterImage image, PartitionImage partition, int nodeId, String rack) {
        return preferred(image, partition, nodeId, rack, any -> true);
    }

    /** Like the above, but considers only the nodes that the consumer can reach. */
    public static OptionalInt preferred(
            ClusterImage image, PartitionImage partition, int nodeId, String rack, IntPredicate reachable) {
        if (rack.isEmpty() || partition.leader() != nodeId || isIn(rack, nodeId, image)) {
            return OptionalInt.empty();
        }
        int count = partition.replicas().size();
        int start = partition.replicas().indexOf(nodeId);
        for (int i = 1; i < count; i++) {
            int candidate = partition.replicas().get((start + i) % count);
            if (partition.isr().contains(candidate) && isIn(rack, candidate, image) && reachable.test(candidate)) {
                return OptionalInt.of(candidate);
            }
        }
        return OptionalInt.empty();
    }

    private static boolean isIn(String rack, int nodeId, ClusterImage image) {
        BrokerImage broker = image.brokers().get(nodeId);
        return broker != null
                && broker.active()
                && broker.rack().filter(rack::equals).isPresent();
    }
}
