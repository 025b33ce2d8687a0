// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leaders from which this node must fetch a different set of partitions, or in a different epoch, after a
 * metadata change. It examines only the topics that have changed.
 */
public final class LeaderChanges {

    private final int nodeId;
    private ClusterImage seen = ClusterImage.empty("");

    public LeaderChanges(int nodeId) {
        this.nodeId = nodeId;
    }

    /**
     * Returns the leaders that are affected by the metadata changes since the last call. A node is affected if it has
     * become the leader of a partition that this node follows, has a new leader epoch for one, or has lost such a
     * leadership without being fenced.
     */
    public Set<Integer> since(ClusterImage newest) {
        Set<Integer> leaders = new TreeSet<>();
        newest.topicsSince(seen)
                .forEach(topic -> topic.forEachPartition((index, before, now) -> {
                    int old = copiedFrom(before);
                    int next = copiedFrom(now);
                    if (old != next || epoch(before) != epoch(now)) {
                        BrokerImage left = newest.brokers().get(old);
                        if (left != null && !left.fenced()) {
                            leaders.add(old);
                        }
                        if (next != PartitionImage.NO_LEADER) {
                            leaders.add(next);
                        }
                    }
                }));
        seen = newest;
        return leaders;
    }

    /** Returns the leader that this node copies the partition from, or {@link PartitionImage#NO_LEADER}. */
    private int copiedFrom(@Nullable PartitionImage partition) {
        return partition == null
                        || partition.leader() == nodeId
                        || !partition.replicas().contains(nodeId)
                ? PartitionImage.NO_LEADER
                : partition.leader();
    }

    private static int epoch(@Nullable PartitionImage partition) {
        return partition == null ? -1 : partition.leaderEpoch();
    }
}
