// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.Collection;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Decides how a leader without its lease learns that it has not been replaced.
 *
 * <p>Only a leader adds replicas to the ISR, so the first successor comes from this leader's ISR or ELR. Those replicas are
 * its <em>witnesses</em>. A successor leads only when its own metadata has a later leader epoch. So if no witness has one,
 * no successor had committed a record when they were asked. That needs neither a clock nor a disk.
 */
public final class Witnesses {

    private Witnesses() {}

    /**
     * Returns the nodes that must confirm the epoch of a partition's leader.
     *
     * @param isJoining tests whether the leader has proposed a replica for the ISR
     * @param allowsUnclean the topic's {@code unclean.leader.election.enable}
     * @param nodeCount the number of registered nodes
     */
    public static List<Integer> of(
            PartitionImage partition, IntPredicate isJoining, int minInSync, boolean allowsUnclean, int nodeCount) {
        // A successor from the ELR needs followers to commit. A reassignment could find them on any node.
        boolean canElrCommit = nodeCount - partition.isr().size() >= partition.effectiveMinIsr(minInSync);
        return partition.replicas().stream()
                .filter(node -> node != partition.leader())
                .filter(node -> allowsUnclean
                        || partition.isr().contains(node)
                        || isJoining.test(node)
                        || (canElrCommit && partition.elr().contains(node)))
                .toList();
    }

    /**
     * Returns true if a node without its lease has no reason to send its clients away, because most active nodes are in
     * the same state.
     *
     * @param leases for each other active node that has responded, true if it has its lease
     */
    public static boolean isLossShared(int nodeId, ClusterImage image, Collection<Boolean> leases) {
        BrokerImage self = image.brokers().get(nodeId);
        long active =
                image.brokers().values().stream().filter(BrokerImage::active).count();
        return self != null && self.active() && !leases.contains(true) && 2L * (leases.size() + 1) > active;
    }
}
